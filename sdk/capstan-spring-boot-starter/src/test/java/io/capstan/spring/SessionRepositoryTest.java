package io.capstan.spring;

import static io.capstan.spring.Applications.FIRST;
import static io.capstan.spring.Applications.SECOND;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Entry;
import io.capstan.Level;
import io.capstan.OutcomeUnknownException;
import io.capstan.RefusedException;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InvalidObjectException;
import java.io.ObjectStreamException;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;

/** Interleavings of requests, each represented by its own copy of a session. */
@Tag("slow")
class SessionRepositoryTest {
  private final FindByIndexNameSessionRepository<Session> first = repository(FIRST);
  private final FindByIndexNameSessionRepository<Session> second = repository(SECOND);

  record Price(long cents) implements Serializable {}

  record Empty() implements Serializable {}

  record Unreadable() implements Serializable {
    private Object readResolve() throws ObjectStreamException {
      throw new InvalidObjectException("from another release");
    }
  }

  @Test
  void noSlowRequestUndoesALogout() {
    List<Consumer<Session>> changes =
        List.of(
            slow -> slow.setAttribute("a", 1),
            Session::changeSessionId,
            SessionRepositoryTest::accessLater,
            slow -> slow.setMaxInactiveInterval(Duration.ofDays(1)));
    for (Consumer<Session> change : changes) {
      Session slow = logIn("slow");
      String id = slow.getId();
      change.accept(slow);
      String newId = slow.getId();
      second.deleteById(id);
      first.save(slow);
      assertNull(first.findById(id));
      assertNull(first.findById(newId));
      assertEquals(Map.of(), first.findByPrincipalName("slow"));
    }
  }

  @Test
  void aSecondSaveAfterAnUnknownOutcomeDoesNotUndoALogout() {
    try (var instance = Applications.start(Applications.CLUSTER, "--capstan.deadline=5s")) {
      FindByIndexNameSessionRepository<Session> impatient = repository(instance);
      impatient.save(impatient.createSession());
      Session session = impatient.createSession();
      OutcomeUnknownException unknown;
      Applications.CLUSTER.pause("n1");
      try {
        unknown = assertThrows(OutcomeUnknownException.class, () -> impatient.save(session));
      } finally {
        Applications.CLUSTER.resume("n1");
      }
      assertTrue(unknown.pendingWrite().orElseThrow().settle(Duration.ofMinutes(1)));
      second.deleteById(load(session).getId());
      assertThrows(IllegalStateException.class, () -> impatient.save(session));
      assertNull(second.findById(session.getId()));
    }
  }

  @Test
  void aLargeSessionCannotDelayItsLogoutByWriting() throws IOException {
    Session session = logIn("large");
    session.setAttribute("large", new byte[20_000]);
    first.save(session);
    String id = session.getId();
    AtomicInteger writes = new AtomicInteger();
    try (Forwarder forwarder = new Forwarder(Applications.CLUSTER.address("n1"));
        var instance =
            Applications.start(
                Applications.CLUSTER,
                "--capstan.seeds=" + forwarder.address(),
                "--capstan.seeds-only=true")) {
      forwarder.beforeEachRequest(() -> {
        Session busy = second.findById(id);
        if (busy != null) {
          busy.setAttribute("writes", writes.incrementAndGet());
          second.save(busy);
        }
      });
      repository(instance).deleteById(id);
    }
    assertTrue(writes.get() > 0);
    assertNull(second.findById(id));
  }

  @Test
  void aLogoutUnderTheOldIdEndsARenamedSession() {
    Session session = logIn("renamed");
    String oldId = session.getId();
    session.changeSessionId();
    first.save(session);
    assertNull(second.findById(oldId));
    assertEquals(Set.of(session.getId()), second.findByPrincipalName("renamed").keySet());
    second.deleteById(oldId);
    assertNull(first.findById(session.getId()));
  }

  @Test
  void aLogoutUnderAnUnsavedIdEndsTheSession() {
    Session session = logIn("unsaved");
    String oldId = session.getId();
    first.deleteById(session.changeSessionId());
    assertNull(second.findById(oldId));
  }

  @Test
  void aRequestWithTheOldIdNeitherWritesNorLearnsTheNewId() {
    Session login = logIn("fixation");
    Session slow = load(login);
    String oldId = slow.getId();
    login.changeSessionId();
    first.save(login);
    slow.setAttribute("a", 1);
    slow.changeSessionId();
    second.save(slow);
    assertEquals(oldId, slow.getId());
    assertNull(load(login).getAttribute("a"));
  }

  @Test
  void aHundredRequestsMergeTheirChangesWhileRenewing() {
    Session session = logIn("busy");
    List<Session> copies = Stream.generate(() -> load(session)).limit(100).toList();
    Applications.inParallel(
        100,
        i -> {
          accessLater(copies.get(i));
          copies.get(i).setAttribute("a" + i, i);
          (i % 2 == 0 ? first : second).save(copies.get(i));
        });
    assertEquals(101, load(session).getAttributeNames().size());
  }

  @Test
  void theExpirySlidesWithoutRewritingTheSessionPerRequest() {
    Session session = logIn("sliding");
    assertEquals(Duration.ofMinutes(45), session.getMaxInactiveInterval());
    Entry<String, byte[]> created = row(session);
    session.setLastAccessedTime(session.getCreationTime().plusSeconds(30));
    first.save(session);
    assertEquals(created.version(), row(session).version());
    accessLater(session);
    first.save(session);
    assertTrue(row(session).expiresAt().orElseThrow().isAfter(created.expiresAt().orElseThrow()));
  }

  @Test
  void aSlowRenewalKeepsANewerTimeout() {
    Session session = logIn("remembered");
    Session slow = load(session);
    session.setMaxInactiveInterval(Duration.ofSeconds(Integer.MAX_VALUE));
    first.save(session);
    accessLater(slow);
    second.save(slow);
    assertEquals(Optional.empty(), row(session).expiresAt());
  }

  @Test
  void aSlowRequestDoesNotShortenTheSession() {
    Session session = logIn("slow access");
    Session slow = load(session);
    slow.setLastAccessedTime(session.getCreationTime().plusSeconds(90));
    accessLater(session);
    first.save(session);
    second.save(slow);
    assertEquals(session.getLastAccessedTime(), load(session).getLastAccessedTime());
  }

  @Test
  void aClockThatIsSlightlyBehindNeitherRewritesNorShortensTheSession() {
    Session session = first.createSession();
    session.setLastAccessedTime(Instant.now().plusSeconds(55));
    first.save(session);
    Entry<String, byte[]> before = row(session);
    Session behind = load(session);
    behind.setLastAccessedTime(Instant.now());
    second.save(behind);
    assertEquals(before.version(), row(session).version());
    assertFalse(load(session).getLastAccessedTime().isBefore(session.getLastAccessedTime()));
  }

  @Test
  void theTtlCountsFromTheLastAccess() {
    Session session = logIn("idle");
    Instant expiry = row(session).expiresAt().orElseThrow();
    session.setLastAccessedTime(session.getCreationTime().minus(Duration.ofMinutes(30)));
    first.save(session);
    assertTrue(row(session).expiresAt().orElseThrow().isBefore(expiry.minusSeconds(1200)));
  }

  @Test
  void aLoginOfRelease4IsFoundAndKeepsItsFormat() throws IOException {
    String key = new UUID(4, 1).toString();
    String secret = new UUID(4, 2).toString();
    Instant accessed = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    byte[] stored = rowOfRelease4(secret, accessed);
    Capstan client = FIRST.getBean(Capstan.class);
    client.keyspace("spring-sessions", Codec.utf8(), Codec.bytes()).put(key, stored);
    var entries = client.keyspace("spring-sessions").at(Level.STRONG);
    entries.put("{\"old\"}/" + key + "/PT45M", key);

    Session session = requireNonNull(first.findByPrincipalName("old").get(key + "_" + secret));
    session.setLastAccessedTime(accessed.plusSeconds(1));
    first.save(session);
    assertEquals(accessed.plusSeconds(1), load(session).getLastAccessedTime());
    assertArrayEquals(stored, row(session).value());
    assertEquals(List.of(key), entries.scan("{\"old\"}/").map(Entry::value).toList());
  }

  private static byte[] rowOfRelease4(String secret, Instant accessed) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    out.writeByte(1);
    out.writeUTF(secret);
    out.writeLong(accessed.toEpochMilli());
    out.writeLong(accessed.toEpochMilli());
    out.writeUTF("PT45M");
    out.writeUTF("\"old\"");
    return bytes.toByteArray();
  }

  @Test
  @Timeout(120)
  void anExpiredSessionStaysExpired() {
    Session session = logIn("expired");
    session.setMaxInactiveInterval(Duration.ofMillis(20));
    first.save(session);
    while (second.findById(session.getId()) != null) {
      Thread.onSpinWait();
    }
    session.setMaxInactiveInterval(Duration.ofHours(1));
    first.save(session);
    assertEquals(Map.of(), second.findByPrincipalName("expired"));
  }

  @Test
  void aLookupFindsExactlyTheUsersSessions() {
    Session phone = logIn("ann}");
    Session laptop = logIn("ann}");
    Set<String> ids = Set.of(phone.getId(), laptop.getId());
    Session switched = logIn("ann}");
    switched.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "ann");
    first.save(switched);
    assertEquals(ids, second.findByPrincipalName("ann}").keySet());
    assertEquals(Set.of(switched.getId()), second.findByPrincipalName("ann").keySet());
  }

  @Test
  void aRenamedFieldMakesAnAttributeAbsentButARemovedOneDoesNot() {
    Session session = logIn("changed");
    session.setAttribute("price", new Price(1990));
    first.save(session);
    var rows =
        FIRST.getBean(Capstan.class).keyspace("spring-sessions", Codec.utf8(), Codec.bytes());
    String stored = new String(row(session).value(), ISO_8859_1);
    rows.put(row(session).key(), stored.replace("cents", "euros").getBytes(ISO_8859_1));
    assertNull(load(session).getAttribute("price"));
    rows.put(row(session).key(), stored.replace("$Price", "$Empty").getBytes(ISO_8859_1));
    assertEquals(new Empty(), load(session).getAttribute("price"));
  }

  @Test
  void badIdsAndAttributesLockNobodyOut() {
    assertNull(first.findById("x".repeat(5000)));
    Session session = logIn("deployed");
    session.setAttribute("old", new Unreadable());
    session.setAttribute("large", new byte[900_000]);
    first.save(session);
    session.setAttribute("too large", new byte[900_000]);
    assertThrows(RefusedException.class, () -> first.save(session));
    assertEquals(Set.of(PRINCIPAL_NAME_INDEX_NAME, "large"), load(session).getAttributeNames());
    first.deleteById(session.getId());
    assertNull(second.findById(session.getId()));
  }

  private Session logIn(String user) {
    Session session = first.createSession();
    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user);
    first.save(session);
    return session;
  }

  private Session load(Session session) {
    return requireNonNull(second.findById(session.getId()));
  }

  private static void accessLater(Session session) {
    session.setLastAccessedTime(session.getCreationTime().plus(Duration.ofMinutes(5)));
  }

  private static Entry<String, byte[]> row(Session session) {
    return FIRST
        .getBean(Capstan.class)
        .keyspace("spring-sessions", Codec.utf8(), Codec.bytes())
        .at(Level.STRONG)
        .entry(session.getId().substring(0, 36))
        .orElseThrow();
  }

  @SuppressWarnings("unchecked")
  static FindByIndexNameSessionRepository<Session> repository(
      ConfigurableApplicationContext instance) {
    return instance.getBean(FindByIndexNameSessionRepository.class);
  }
}
