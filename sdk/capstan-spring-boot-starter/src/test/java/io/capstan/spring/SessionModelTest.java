package io.capstan.spring;

import static io.capstan.spring.Applications.FIRST;
import static io.capstan.spring.Applications.SECOND;
import static java.time.temporal.ChronoUnit.MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;

/**
 * Generated requests, each sent to two instances in turn and to Spring Session's own repository.
 * Requests do not overlap, because {@link SessionRepositoryTest} has stronger rules for that.
 */
@Tag("slow")
class SessionModelTest {
  /**
   * Each age has either expired a timeout or is minutes from doing so, whatever the test's speed.
   */
  private static final List<Integer> AGES = List.of(0, 1, 20, 50, 70, 601, 630, 2701, 7200, -30);

  private static final List<Integer> TIMEOUTS = List.of(600, 2700, 86_400, -1, Integer.MAX_VALUE);
  private static final List<String> USERS = List.of("ann", "ann}/", "{bob");

  record Item(String name, BigDecimal price) {}

  /** The IDs of one session in both repositories. */
  private record Ids(String actual, String expected) {}

  private final MapSessionRepository model = new MapSessionRepository(new HashMap<>());
  private final Instant start = Instant.now().truncatedTo(MILLIS);
  private final Random random = new Random(0);
  private final List<Ids> sessions = new ArrayList<>();
  private final List<Ids> replaced = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();
  private int seed;

  static IntStream seeds() {
    return IntStream.rangeClosed(1, Integer.getInteger("capstan.rounds", 4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theRepositoryAnswersLikeSpringSessionsOwn(int seed) {
    this.seed = seed;
    random.setSeed(seed);
    model.setDefaultMaxInactiveInterval(Duration.ofMinutes(45));
    for (int step = 0; step < 120; step++) {
      int kind = sessions.isEmpty() ? 0 : random.nextInt(12);
      switch (kind) {
        case 0, 1 -> create();
        case 2 -> delete(pick(sessions));
        case 3, 4 -> compareLookup(pick(USERS) + seed);
        case 5 -> compare(pick(replaced.isEmpty() ? sessions : replaced));
        default -> request(pick(sessions));
      }
    }
    sessions.forEach(this::compare);
  }

  private void create() {
    trace.add("create");
    Session actual = repository().createSession();
    Session expected = model.createSession();
    List.of(actual, expected).forEach(session -> session.setLastAccessedTime(start));
    changeAndSave(actual, expected);
  }

  private void request(Ids ids) {
    trace.add("load " + ids.actual());
    Session actual = repository().findById(ids.actual());
    Session expected = model.findById(ids.expected());
    assertEquals(state(expected), state(actual), this::history);
    sessions.remove(ids);
    if (actual != null && expected != null) {
      changeAndSave(actual, expected);
    }
    if (!sessions.contains(ids)) {
      replaced.add(ids);
    }
  }

  /** Saves once or twice, as Spring Session's filter does. */
  private void changeAndSave(Session actual, Session expected) {
    do {
      for (int changes = random.nextInt(4); changes > 0; changes--) {
        List.of(actual, expected).forEach(change());
      }
      trace.add("save " + actual.getId());
      repository().save(actual);
      untyped(model).save(expected);
      assertEquals(state(expected), state(actual), this::history);
    } while (!expected.isExpired() && random.nextInt(4) == 0);
    sessions.add(new Ids(actual.getId(), expected.getId()));
  }

  private Consumer<Session> change() {
    int age = pick(AGES);
    int timeout = pick(TIMEOUTS);
    String name = pick(List.of("a", "", "ü"));
    String user = pick(USERS) + seed;
    Object value = pick(List.of(age, user, List.of(new Item(name, BigDecimal.valueOf(age, 2)))));
    return switch (random.nextInt(10)) {
      case 0, 1, 2 -> traced("age " + age, s -> s.setLastAccessedTime(start.minusSeconds(age)));
      case 3 ->
          traced("timeout " + timeout, s -> s.setMaxInactiveInterval(Duration.ofSeconds(timeout)));
      case 4 -> traced("new ID", Session::changeSessionId);
      case 5 -> traced("set " + name, s -> s.setAttribute(name, value));
      case 6 -> traced("remove " + name, s -> s.removeAttribute(name));
      case 7 -> traced("no user", s -> s.removeAttribute(PRINCIPAL_NAME_INDEX_NAME));
      default -> traced("user " + user, s -> s.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user));
    };
  }

  private void delete(Ids ids) {
    trace.add("delete " + ids.actual());
    repository().deleteById(ids.actual());
    model.deleteById(ids.expected());
  }

  private void compare(Ids ids) {
    trace.add("find " + ids.actual());
    assertEquals(
        state(model.findById(ids.expected())),
        state(repository().findById(ids.actual())),
        this::history);
  }

  /** The model has no index, so this searches all of its sessions. */
  private void compareLookup(String user) {
    trace.add("look up " + user);
    Map<String, List<Object>> expected = new TreeMap<>();
    for (Ids ids : sessions) {
      Session session = model.findById(ids.expected());
      if (session != null && user.equals(session.getAttribute(PRINCIPAL_NAME_INDEX_NAME))) {
        expected.put(ids.actual(), state(session));
      }
    }
    Map<String, List<Object>> actual = new TreeMap<>();
    repository().findByPrincipalName(user).forEach((id, found) -> actual.put(id, state(found)));
    assertEquals(expected, actual, this::history);
  }

  private static List<Object> state(@Nullable Session session) {
    if (session == null) {
      return List.of();
    }
    Map<String, Object> attributes = new TreeMap<>();
    session.getAttributeNames().forEach(n -> attributes.put(n, session.getRequiredAttribute(n)));
    return List.of(
        session.getLastAccessedTime(),
        session.getMaxInactiveInterval(),
        session.isExpired(),
        attributes);
  }

  private Consumer<Session> traced(String description, Consumer<Session> change) {
    trace.add(description);
    return change;
  }

  private String history() {
    return "seed " + seed + ", after " + trace;
  }

  private FindByIndexNameSessionRepository<Session> repository() {
    return SessionRepositoryTest.repository(random.nextBoolean() ? FIRST : SECOND);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @SuppressWarnings("unchecked")
  private static SessionRepository<Session> untyped(SessionRepository<?> repository) {
    return (SessionRepository<Session>) repository;
  }
}
