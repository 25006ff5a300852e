package io.capstan.jepsen.store.capstan;

import static java.util.function.Function.identity;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.CapstanClient;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClientPoolTest {
  private final List<String> created = new ArrayList<>();
  private final ClientPool pool =
      new ClientPool(node -> {
        created.add(node);
        // A client connects on its first request, and these send none.
        return CapstanClient.builder().seeds(List.of("127.0.0.1:1")).build();
      });

  @AfterEach
  void close() {
    pool.close();
  }

  @Test
  void sequentialRequestsBesideANodeReuseOneClient() {
    CapstanClient first = pool.withClient("n1", identity());
    assertNotSame(first, pool.withClient("n2", identity()));
    assertSame(first, pool.withClient("n1", identity()));
    assertEquals(List.of("n1", "n2"), created);
  }

  @Test
  void overlappingRequestsUseDifferentClients() {
    List<CapstanClient> used =
        pool.withClient("n1", outer -> List.of(outer, pool.withClient("n1", identity())));
    assertNotSame(used.get(0), used.get(1));
  }

  @Test
  void aFailedRequestReleasesItsClient() {
    CapstanClient first = pool.withClient("n1", identity());
    assertThrows(
        IllegalStateException.class,
        () ->
            pool.withClient(
                "n1",
                client -> {
                  throw new IllegalStateException();
                }));
    assertSame(first, pool.withClient("n1", identity()));
  }
}
