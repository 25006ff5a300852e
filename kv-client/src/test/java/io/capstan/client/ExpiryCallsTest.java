package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Writes to a cluster of release 3, whose nodes would ignore a request to keep the expiry. */
class ExpiryCallsTest {
  private static final byte[] KEY = {1};

  private final List<Operation> sent = new CopyOnWriteArrayList<>();
  private FakeCluster cluster;
  private CapstanClient client;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    cluster.formatIs(9);
    client = cluster.client().build();
    Outcomes.done(
        client
            .admin()
            .createKeyspace("bank", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
    cluster
        .node(1)
        .always(
            (item, link) -> {
              sent.add(item.getOperation());
              Behaviour.honest().handle(item, link);
            });
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aReplacementSendsTheRemainingTtlByTheClusterClock() throws Exception {
    cluster.timeIs(Instant.EPOCH);
    Value row = new Value(KEY, KEY, Optional.of(Instant.EPOCH.plus(Duration.ofMinutes(150))));

    Outcomes.done(client.keyspaceAsync("bank").replaceKeepingExpiry(KEY, row, KEY));

    assertFalse(sent.get(0).getCompareAndSet().getKeepExpiry());
    assertEquals(2, Duration.ofMillis(sent.get(0).getCompareAndSet().getTtlMillis()).toHours());
  }

  @Test
  void otherWritesAreNotSentUntilTheUpgradeIsFinished() {
    Keyspace bank = client.keyspace("bank");
    assertUnsupported(() -> bank.putKeepingExpiry(KEY, KEY, Duration.ZERO));
    assertUnsupported(
        () -> bank.compareAndSetKeepingExpiry(KEY, Expected.present(), KEY, Duration.ZERO));
    assertUnsupported(
        () -> client.transact(tx -> tx.putKeepingExpiry("bank", KEY, KEY, Duration.ZERO)));
    assertEquals(List.of(), sent);

    cluster.formatIs(10);
    bank.putKeepingExpiry(KEY, KEY, Duration.ZERO);
    assertTrue(sent.get(0).getPut().getKeepExpiry());
  }

  private static void assertUnsupported(Executable write) {
    assertEquals(
        Failure.VERSION_UNSUPPORTED, assertThrows(CapstanException.class, write).failure());
  }
}
