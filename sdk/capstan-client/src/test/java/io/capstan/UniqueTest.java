package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests claim rows in a real cluster. */
@SharedNode
@Timeout(60)
class UniqueTest {
  private static Capstan client;
  private static Keyspace<String, String> users;
  private static Keyspace<String, String> claimRows;
  private static Unique<String, String> emails;

  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    client.keyspaces().ensure(KeyspaceSpec.strong("emails"));
    users = client.keyspace("strong");
    claimRows = client.keyspace("emails");
    emails = claimRows.unique();
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  private static void register(String user, String address) {
    client.transact(tx -> {
      tx.put(users, user, address);
      emails.claim(tx, address, user);
    });
  }

  @Test
  void aClaimIsAPlainRowAndATakenValueAbortsTheTransaction() {
    register("ann", "a@example.com");
    register("ann", "a@example.com");

    var taken = assertThrows(ValueTakenException.class, () -> register("eve", "a@example.com"));

    assertEquals("'a@example.com' is already taken in keyspace emails", taken.getMessage());
    assertEquals(
        List.of("emails", "a@example.com", "ann"),
        List.of(taken.keyspace(), taken.value(), taken.owner()));
    assertFalse(users.exists("eve"));
    assertEquals(Optional.of("ann"), claimRows.get("a@example.com"));
    assertEquals(Optional.of("ann"), emails.owner("a@example.com"));
  }

  @Test
  void ofTwoTransactionsThatFindAValueFreeOnlyOneCommits() {
    AtomicInteger attempts = new AtomicInteger();

    assertThrows(
        ValueTakenException.class,
        () ->
            client.transact(tx -> {
              attempts.incrementAndGet();
              emails.claim(tx, "raced@example.com", "slow");
              if (attempts.get() == 1) {
                CompletableFuture.runAsync(
                        () -> register("fast", "raced@example.com"),
                        task -> new Thread(task).start())
                    .join();
              }
            }));

    assertEquals(2, attempts.get());
    assertEquals(Optional.of("fast"), emails.owner("raced@example.com"));
  }

  @Test
  void aMoveFreesTheOldValueOnlyIfItGetsAnotherOne() {
    register("bob", "b@example.com");
    register("cy", "c@example.com");

    client.transact(tx ->
        assertThrows(
            ValueTakenException.class,
            () -> emails.move(tx, "b@example.com", "c@example.com", "bob")));
    assertEquals(Optional.of("bob"), emails.owner("b@example.com"));
    client.transact(tx -> emails.move(tx, "b@example.com", "b@example.com", "bob"));
    assertEquals(Optional.of("bob"), emails.owner("b@example.com"));

    client.transact(tx -> emails.move(tx, "b@example.com", "bob@example.com", "bob"));
    assertEquals(Optional.empty(), emails.owner("b@example.com"));
    assertEquals(Optional.of("bob"), emails.owner("bob@example.com"));
  }

  @Test
  void onlyTheOwnerReleasesAValueAndOwnersAreComparedByTheirBytes() {
    Unique<String, byte[]> codes = client.keyspace("emails", Codec.utf8(), Codec.bytes()).unique();
    client.transact(tx -> codes.claim(tx, "code", new byte[] {1}));

    client.transact(tx -> assertFalse(codes.release(tx, "code", new byte[] {2})));
    assertTrue(codes.owner("code").isPresent());
    client.transact(tx -> assertTrue(codes.release(tx, "code", new byte[] {1})));
    client.transact(tx -> assertFalse(codes.release(tx, "code", new byte[] {1})));
  }

  @Test
  void aClaimConfirmsAReservation() {
    assertTrue(claimRows.putIfAbsent("d@example.com", "dee", Duration.ofHours(1)).applied());

    register("dee", "d@example.com");

    assertEquals(Optional.empty(), claimRows.entry("d@example.com").orElseThrow().expiresAt());
  }

  @Test
  void anEventualKeyspaceIsRefused() {
    Unique<String, String> unsafe = client.keyspace("eventual").unique();

    var refused =
        assertThrows(
            RefusedException.class, () -> client.transact(tx -> unsafe.claim(tx, "a", "ann")));

    assertEquals(Failure.OPERATION_UNSUPPORTED, refused.failure());
  }
}
