package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.Capstan;
import io.capstan.Keyspace;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionException;
import org.junit.jupiter.api.Test;

/** Tests that the dependencies of the two clients do not conflict on one class path. */
class BesideTest {
  @Test
  void lettuceAndCapstanWorkBesideEachOther() throws Exception {
    String seeds = System.getenv().getOrDefault("CAPSTAN_SEEDS", "127.0.0.1:7400");
    try (Capstan client = Capstan.open(seeds.split(","))) {
      Keyspace<String, String> rows = client.keyspace("strong");
      rows.put("beside-lettuce", "before");
      try (RedisClient redis = RedisClient.create("redis://127.0.0.1:1")) {
        assertThrows(RedisConnectionException.class, redis::connect);
      }
      assertEquals("before", rows.getAndSet("beside-lettuce", "after").orElseThrow());
    }
  }
}
