package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.runtime.Randoms;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A generator of histories from a database that is strictly serializable unless it has bugs. */
final class SimulatedDatabase {
  /**
   * The shape of a history.
   *
   * @param keys the number of keys in use at a time
   * @param values the number of distinct written values
   * @param bugRate the probability of each bug: a stale snapshot, a wrong read, a wrong outcome
   */
  record Shape(
      boolean lists, int transactions, int clients, int keys, int values, double bugRate) {}

  private static final int TRANSACTIONS_PER_KEY = 30;

  private final Shape shape;
  private final RandomGenerator random;
  private final Map<String, List<List<String>>> versions = new HashMap<>();
  private final List<Event> events = new ArrayList<>();
  private final Map<Integer, List<MicroOp>> invoked = new HashMap<>();
  private final Map<Integer, Event> executed = new HashMap<>();
  private int started;
  private int written;

  SimulatedDatabase(Shape shape, long seed) {
    this.shape = shape;
    this.random = Randoms.seeded(seed);
  }

  History run() {
    while (events.size() < 2 * shape.transactions) {
      int client = random.nextInt(shape.clients);
      Event completion = executed.remove(client);
      List<MicroOp> steps = invoked.remove(client);
      if (completion != null) {
        events.add(completion);
      } else if (steps != null) {
        executed.put(client, execute(client, steps));
      } else if (started < shape.transactions) {
        started++;
        steps = Stream.generate(this::step).limit(random.nextInt(1, 5)).toList();
        invoked.put(client, steps);
        events.add(event(Event.Type.INVOKE, client, steps));
      }
    }
    return History.recorded(events);
  }

  private MicroOp step() {
    String key = "k" + (started / TRANSACTIONS_PER_KEY + random.nextInt(shape.keys));
    return random.nextBoolean()
        ? MicroOp.read(key, List.of())
        : MicroOp.append(key, Integer.toString(written++ % shape.values));
  }

  private Event execute(int client, List<MicroOp> steps) {
    Map<String, List<String>> view = new HashMap<>();
    List<MicroOp> results = new ArrayList<>();
    boolean commits = random.nextInt(10) > 0;
    steps.forEach(step -> view.computeIfAbsent(step.key(), key -> version(key, bug(1))));
    for (MicroOp step : steps) {
      List<String> seen = view.getOrDefault(step.key(), List.of());
      results.add(step.isRead() ? MicroOp.read(step.key(), bug(0.1) ? corrupt(seen) : seen) : step);
      if (!step.isRead()) {
        view.put(step.key(), apply(seen, step));
        if (commits) {
          versions(step.key()).add(apply(version(step.key(), false), step));
        }
      }
    }
    Event.Type outcome = commits != bug(0.1) ? Event.Type.OK : Event.Type.FAIL;
    return event(random.nextInt(10) == 0 ? Event.Type.INFO : outcome, client, results);
  }

  private List<String> corrupt(List<String> seen) {
    List<String> wrong = new ArrayList<>(seen);
    wrong.add(random.nextInt(wrong.size() + 1), Integer.toString(random.nextInt(written + 2)));
    if (random.nextBoolean()) {
      wrong.remove(random.nextInt(wrong.size()));
    }
    return wrong;
  }

  private boolean bug(double weight) {
    return random.nextDouble() < weight * shape.bugRate;
  }

  private List<String> apply(List<String> state, MicroOp write) {
    return shape.lists
        ? Stream.concat(state.stream(), write.values().stream()).toList()
        : write.values();
  }

  private List<List<String>> versions(String key) {
    return versions.computeIfAbsent(key, added -> new ArrayList<>(List.of(List.of())));
  }

  private List<String> version(String key, boolean stale) {
    List<List<String>> all = versions(key);
    return all.get(stale ? random.nextInt(all.size()) : all.size() - 1);
  }

  private Event event(Event.Type type, int client, List<MicroOp> steps) {
    String value =
        shape.lists
            ? MicroOp.format(steps)
            : steps.stream()
                .map(
                    step -> (step.isRead() ? "[r " : "[w ") + step.key() + " " + step.value() + "]")
                .collect(Collectors.joining(" ", "[", "]"));
    return new Event(type, client, 0, "", "", "txn", "", value);
  }
}
