package io.capstan.server.observability.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.RemoveUserRequest;
import io.capstan.v1.Role;
import io.capstan.v1.RotateTokenRequest;
import io.capstan.v1.SetUserRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(120)
class AuditTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(Audit.LOGGER);
  private final ListAppender<ILoggingEvent> events = new ListAppender<>();

  @BeforeEach
  void capture() {
    events.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(events);
  }

  @AfterEach
  void release() {
    logger.detachAppender(events);
    logger.setLevel(null);
    Audit.endWindow();
  }

  @Test
  void adminActionsAreAuditedWithTheirGrantsAndOutcomes(@TempDir Path directory)
      throws IOException {
    try (TestNode node = new TestNode(directory)) {
      node.start();
      var admin = node.admin();
      var shop = SetUserRequest.newBuilder().setName("shop");
      shop.getGrantsBuilder().addGrantsBuilder().setRole(Role.ROLE_READ);
      shop.getGrantsBuilder().addGrantsBuilder().setRole(Role.ROLE_ADMIN).setKeyspace("strong");
      admin.setUser(shop.build());
      var alter = AlterKeyspaceRequest.newBuilder().setName("strong");
      assertThrows(StatusRuntimeException.class, () -> admin.alterKeyspace(alter.build()));
      admin.alterKeyspace(alter.setMaxValueBytes(10).build());
      admin.dropKeyspace(DropKeyspaceRequest.newBuilder().setName("strong").build());
      admin.rotateToken(
          RotateTokenRequest.newBuilder().setName("shop").setOverlapMillis(60_000).build());
      var remove = RemoveUserRequest.newBuilder().setName("shop").build();
      admin.removeUser(remove);
      assertThrows(StatusRuntimeException.class, () -> admin.removeUser(remove));
    }

    assertEquals(
        """
        succeeded: set user shop (grants: read on *, admin on strong; had: no account)
        failed: alter keyspace strong: INVALID_ARGUMENT: nothing to alter; specify at least one option to change
        succeeded: alter keyspace strong (max_value_bytes=10)
        succeeded: drop keyspace strong (revokes: admin from shop)
        succeeded: set user shop (new token: no expiry, overlap 1m; had: read on *)
        succeeded: remove user shop (had: read on *)
        failed: remove user shop (had: no account): INVALID_ARGUMENT: there is no user 'shop'
        """
            .lines()
            .toList(),
        lines().stream()
            .filter(line -> !line.matches("(allowed|requested): .*"))
            .map(line -> line.replace("an anonymous caller from an unknown address: ", ""))
            .toList());
  }

  @Test
  void theLineOfRelease2ComesFirstAndAnIndefiniteFailureIsUnknown() {
    Audit.allowed("user 'ann'", "127.0.0.1", "set user shop", "grants: none")
        .ended(CapstanException.of(Failure.OUTCOME_UNKNOWN, "no leader"));

    String action = "user 'ann' from 127.0.0.1: set user shop";
    assertEquals(
        List.of(
            "allowed: " + action,
            "requested: " + action + " (grants: none)",
            "unknown: " + action + " (grants: none): OUTCOME_UNKNOWN: no leader"),
        lines());
  }

  @Test
  void noFieldCanBreakOrDisguiseALine() {
    int[] unsafe = {'\n', '\r', 0, 0x1b, 0x85, 0x9b, 0x2028, 0x2029, 0x202e, 0x200b, 0xd800};
    String text = new String(unsafe, 0, unsafe.length);
    Audit.allowed(text, text, text, text).ended(CapstanException.of(Failure.INTERNAL, text));
    Audit.refusedUser(text, text, text, text);

    assertEquals(4, lines().size());
    lines().forEach(line -> assertTrue(line.matches("[ -~]+"), line));
  }

  @Test
  void paddingHidesNeitherAGrantNorAReason() {
    String padding = "x".repeat(5_000);
    Audit.allowed("ann", "", "set user shop", padding + " admin on *").ended(null);
    Audit.refusedUser(padding, "", padding, "the reason");

    assertTrue(lines().get(2).endsWith("admin on *)"));
    assertTrue(lines().get(3).endsWith("the reason") && lines().get(3).length() < 2_000);
  }

  @Test
  void inputCannotForgeAnEventAnAddressOrACount() {
    Audit.refusedUser(
        "x from elsewhere: y", "127.0.0.1", "succeeded: z", "(9 times in the minute before)");

    assertEquals(
        List.of(
            "refused: x from elsewhere; y from 127.0.0.1: succeeded; z: (9 times in the minute before;"),
        lines());
  }

  @Test
  void inventedNamesCannotHideTheRefusalOfAUser() {
    for (int i = 0; i < 2_000; i++) {
      Audit.refused("certificate CN=" + i, "", "connect", "untrusted");
    }
    Audit.refusedUser("user 'eve'", "127.0.0.1", "back up", "no role");

    assertTrue(lines().size() <= 201);
    assertTrue(lines().contains("refused: user 'eve' from 127.0.0.1: back up: no role"));
  }

  private List<String> lines() {
    return events.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }
}
