package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.CqlSession;
import io.capstan.Capstan;
import io.capstan.Keyspace;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

/** Tests that the dependencies of the two clients do not conflict on one class path. */
class BesideTest {
  @Test
  void cassandraAndCapstanWorkBesideEachOther() throws Exception {
    String seeds = System.getenv().getOrDefault("CAPSTAN_SEEDS", "127.0.0.1:7400");
    try (Capstan client = Capstan.open(seeds.split(","))) {
      Keyspace<String, String> rows = client.keyspace("strong");
      rows.put("beside-cassandra", "before");
      assertThrows(
          AllNodesFailedException.class,
          () ->
              CqlSession.builder()
                  .addContactPoint(new InetSocketAddress("127.0.0.1", 1))
                  .withLocalDatacenter("here")
                  .build());
      assertEquals("before", rows.getAndSet("beside-cassandra", "after").orElseThrow());
    }
  }
}
