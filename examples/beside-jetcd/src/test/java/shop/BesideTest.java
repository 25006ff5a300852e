package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.Capstan;
import io.capstan.Keyspace;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests that the dependencies of the two clients do not conflict on one class path. */
class BesideTest {
  @Test
  void jetcdAndCapstanWorkBesideEachOther() throws Exception {
    String seeds = System.getenv().getOrDefault("CAPSTAN_SEEDS", "127.0.0.1:7400");
    try (Capstan client = Capstan.open(seeds.split(","))) {
      Keyspace<String, String> rows = client.keyspace("strong");
      rows.put("beside-jetcd", "before");
      try (Client etcd = Client.builder().endpoints("http://127.0.0.1:1").build()) {
        assertThrows(
            Exception.class,
            () ->
                etcd.getKVClient()
                    .get(ByteSequence.from("k", StandardCharsets.UTF_8))
                    .get(2, TimeUnit.SECONDS));
      }
      assertEquals("before", rows.getAndSet("beside-jetcd", "after").orElseThrow());
    }
  }
}
