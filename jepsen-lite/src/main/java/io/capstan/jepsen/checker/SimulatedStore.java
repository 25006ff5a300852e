package io.capstan.jepsen.checker;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A generator of histories in which every operation takes effect atomically. Invocations, effects
 * and completions are interleaved at random. Some operations end as indeterminate, and their client
 * continues as a new process. Events are one millisecond apart.
 */
public final class SimulatedStore {
  private static final long NANOS_PER_EVENT = 1_000_000;

  /** The request generator and semantics of a register, key or set. */
  public interface Behaviour {
    /** Returns the operation and value of the next request. */
    Request request(RandomGenerator random, int number);

    /** Returns the stored value after an operation. */
    String after(String value, String verb, String argument);
  }

  /** The simulated system, which generates requests and executes them. */
  public interface Store {
    Request request(RandomGenerator random, int number, int client);

    Outcome act(Event invoke);

    /** Signals that the request has completed from the client's point of view. */
    default void ends(Event invoke) {}
  }

  public record Request(String verb, String key, @Nullable String value, String node) {}

  public record Outcome(Event.Type type, @Nullable String value) {}

  private record Client(int number, int process) {}

  private record Running(Client client, Event invoke, @Nullable Outcome outcome) {}

  private final RandomGenerator random;
  private final Store store;
  private final List<Event> events = new ArrayList<>();
  private final List<Running> running = new ArrayList<>();
  private final Deque<Client> idle = new ArrayDeque<>();
  private int clients;
  private int processes;
  private int invoked;

  public SimulatedStore(RandomGenerator random, Store store) {
    this.random = random;
    this.store = store;
  }

  /** Generates a history on one key, with up to {@code atOnce} concurrent clients. */
  public static History history(
      RandomGenerator random, Behaviour behaviour, String initial, int operations, int atOnce) {
    return history(random, behaviour, initial, operations, atOnce, 1);
  }

  public static History history(
      RandomGenerator random,
      Behaviour behaviour,
      String initial,
      int operations,
      int atOnce,
      int keys) {
    return new SimulatedStore(random, new Plain(behaviour, initial, keys))
        .run(operations, atOnce)
        .history();
  }

  /** Runs up to {@code atOnce} concurrent clients until {@code operations} requests have ended. */
  public SimulatedStore run(int operations, int atOnce) {
    while (invoked < operations || !running.isEmpty()) {
      boolean full = running.size() == atOnce || invoked == operations;
      if (running.isEmpty() || (!full && random.nextInt(3) == 0)) {
        Client client = idle.isEmpty() ? new Client(clients++, processes++) : idle.pop();
        begin(client, store.request(random, invoked++, client.number()));
      } else {
        advance(random.nextInt(running.size()));
      }
    }
    return this;
  }

  /** Runs one request to completion. No other request may be in flight. */
  public void ask(Request request) {
    Client client = idle.pop();
    begin(client, request);
    act(0);
    end(0);
  }

  public History history() {
    return History.recorded(events);
  }

  private long nanos() {
    return events.size() * NANOS_PER_EVENT;
  }

  private void begin(Client client, Request request) {
    Event invoke =
        new Event(
            Event.Type.INVOKE,
            client.process(),
            nanos(),
            request.node(),
            "",
            request.verb(),
            request.key(),
            request.value());
    events.add(invoke);
    running.add(new Running(client, invoke, null));
  }

  private void advance(int index) {
    Running one = running.get(index);
    if (random.nextInt(20) == 0) {
      running.remove(index);
      idle.add(new Client(one.client().number(), processes++));
      store.ends(one.invoke());
      events.add(one.invoke().end(Event.Type.INFO, nanos(), null));
    } else if (one.outcome() == null) {
      act(index);
    } else {
      end(index);
    }
  }

  private void act(int index) {
    Running one = running.get(index);
    running.set(index, new Running(one.client(), one.invoke(), store.act(one.invoke())));
  }

  private void end(int index) {
    Running one = running.remove(index);
    Outcome outcome = Objects.requireNonNull(one.outcome());
    idle.add(one.client());
    store.ends(one.invoke());
    events.add(one.invoke().end(outcome.type(), nanos(), outcome.value()));
  }

  private static final class Plain implements Store {
    private final Behaviour behaviour;
    private final String initial;
    private final int keys;
    private final Map<String, String> values = new HashMap<>();

    Plain(Behaviour behaviour, String initial, int keys) {
      this.behaviour = behaviour;
      this.initial = initial;
      this.keys = keys;
    }

    @Override
    public Request request(RandomGenerator random, int number, int client) {
      Request request = behaviour.request(random, number);
      String key = keys == 1 ? "k" : "k" + random.nextInt(keys);
      return new Request(request.verb(), key, request.value(), "");
    }

    @Override
    public Outcome act(Event invoke) {
      String value = values.getOrDefault(invoke.key(), initial);
      String result = invoke.operation().equals("read") ? value : invoke.value();
      values.put(
          invoke.key(), behaviour.after(value, invoke.operation(), String.valueOf(invoke.value())));
      return new Outcome(Event.Type.OK, "nil".equals(result) ? null : result);
    }
  }

  /** Returns a read/write mix over {@code values} distinct values; 0 makes every value unique. */
  public static Behaviour register(int values) {
    return new Mix((random, number) ->
        new String[] {"write", String.valueOf(values == 0 ? number + 1 : random.nextInt(values))});
  }

  /** Returns a mix of reads, writes and appends. */
  public static Behaviour key() {
    return new Mix((random, number) ->
        new String[] {random.nextInt(5) == 0 ? "write" : "append", "x" + number + " "});
  }

  /** Returns a mix of reads and adds, in which some elements are added more than once. */
  public static Behaviour set() {
    return new Mix(
        (random, number) -> new String[] {"add", String.valueOf(random.nextInt(number + 1))});
  }

  private interface Change {
    String[] request(RandomGenerator random, int number);
  }

  private record Mix(Change change) implements Behaviour {
    @Override
    public Request request(RandomGenerator random, int number) {
      String[] changing = change.request(random, number);
      return random.nextBoolean()
          ? new Request("read", "", null, "")
          : new Request(changing[0], "", changing[1], "");
    }

    @Override
    public String after(String value, String verb, String argument) {
      return switch (verb) {
        case "read" -> value;
        case "write" -> argument;
        case "append" -> value + argument;
        case "add" -> "[" + value.substring(1, value.length() - 1) + " " + argument + "]";
        default -> throw new AssertionError(verb);
      };
    }
  }
}
