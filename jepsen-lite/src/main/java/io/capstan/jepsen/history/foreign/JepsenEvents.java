package io.capstan.jepsen.history.foreign;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.history.Position;
import io.capstan.jepsen.history.TransactionSyntax;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The conversion of Jepsen operations to events. It reads the fields {@code type}, {@code process},
 * {@code f}, {@code value}, {@code time} and {@code key}, and ignores all others.
 *
 * <p>Events of non-numeric processes, such as the nemesis, are skipped because they are not store
 * operations. The process defaults to 0, the function to {@code txn}, and the time to that of the
 * previous event. If all invocation values other than those of {@code cas} and transactions are
 * pairs, values are read as [key value], as in jepsen.independent. Times are in nanoseconds, or in
 * milliseconds if the type is in upper case, as jepsen-in-java writes it.
 */
public final class JepsenEvents {
  /** The tolerated disorder of timestamps, which Jepsen takes before it appends an event. */
  private static final long CLOCK_SLACK_NANOS = 1_000_000_000L;

  /** The power of ten that converts milliseconds to nanoseconds. */
  private static final int MILLI_DIGITS = 6;

  /** The functions whose values are sequences even in a history without keys. */
  private static final Set<String> NEVER_KEYED = Set.of("cas", "txn");

  /** The functions that the models define, which no nemesis or monitor is expected to perform. */
  private static final Set<String> STORE_FUNCTIONS =
      Set.of(
          ("acquire add append cas dec decrement delete get inc incr increment lock put r read"
                  + " read-all release transfer txn unlock w write write-all")
              .split(" "));

  private static final List<String> FIELDS =
      List.of("type", "process", "f", "value", "time", "key");

  private record Client(Position position, Map<String, Datum> fields) {}

  private JepsenEvents() {}

  /**
   * Reads all events.
   *
   * @throws MalformedHistoryException at the first form that is not a valid event
   */
  public static History of(Forms forms) throws IOException {
    List<Client> clients = new ArrayList<>();
    List<Client> named = new ArrayList<>();
    for (Forms.Form form = forms.next(); form != null; form = forms.next()) {
      if (!(form.datum() instanceof Datum.Table table)) {
        throw new MalformedHistoryException(form.position(), "not a map of fields");
      }
      Client client = new Client(form.position(), compact(table.fields()));
      if (isNumber(name(client, "process", "0"))) {
        clients.add(client);
      } else if (!name(client, "process", "").endsWith("nemesis")) {
        named.add(client);
      }
    }
    rejectNamedClients(named, clients);
    return history(clients, isKeyed(clients));
  }

  /**
   * Throws if a skipped event looks like a store operation, whose absence could change the verdict.
   */
  private static void rejectNamedClients(List<Client> named, List<Client> clients)
      throws IOException {
    Set<String> functions = new HashSet<>();
    for (Client client : clients) {
      functions.add(name(client, "f", "txn"));
    }
    for (Client skipped : named) {
      if (clients.isEmpty()
          || functions.contains(name(skipped, "f", "txn"))
          || STORE_FUNCTIONS.contains(name(skipped, "f", "").toLowerCase(Locale.ROOT))) {
        throw new MalformedHistoryException(
            skipped.position(),
            "a client must have a numeric process; replace names such as \"%s\" with numbers"
                .formatted(name(skipped, "process", "")));
      }
    }
  }

  /** Keeps the known fields, with collections as text, which needs a fraction of the memory. */
  private static Map<String, Datum> compact(Map<String, Datum> fields) {
    Map<String, Datum> kept = new HashMap<>();
    for (String name : FIELDS) {
      Datum value = fields.get(name);
      if (value instanceof Datum.Items pair && pair.items().size() == 2) {
        kept.put(name, new Datum.Items(pair.items().stream().map(JepsenEvents::flat).toList()));
      } else if (value != null) {
        kept.put(name, flat(value));
      }
    }
    return Map.copyOf(kept);
  }

  private static Datum flat(Datum value) {
    return value instanceof Datum.Text ? value : new Datum.Atom(value.edn());
  }

  private static History history(List<Client> clients, boolean keyed) {
    List<Event> events = new ArrayList<>(clients.size());
    List<Position> positions = new ArrayList<>(clients.size());
    long nanos = 0;
    for (Client client : clients) {
      nanos = nanos(client, nanos);
      events.add(event(client, nanos, keyed));
      positions.add(client.position());
    }
    return new History(events, positions, CLOCK_SLACK_NANOS);
  }

  private static Event event(Client client, long nanos, boolean keyed) {
    Datum value = client.fields().getOrDefault("value", Datum.Atom.NIL);
    Datum key = client.fields().getOrDefault("key", Datum.Atom.NIL);
    if (keyed && !hasSteps(client)) {
      boolean pair = value instanceof Datum.Items items && items.items().size() == 2;
      key = pair ? ((Datum.Items) value).items().get(0) : key;
      value = pair ? ((Datum.Items) value).items().get(1) : Datum.Atom.NIL;
    }
    String keyText = key.plain();
    return new Event(
        type(client),
        process(client),
        nanos,
        "",
        "",
        name(client, "f", "txn").toLowerCase(Locale.ROOT),
        keyText == null ? "" : keyText,
        value.plain());
  }

  private static boolean isKeyed(List<Client> clients) {
    boolean any = false;
    for (Client client : clients) {
      boolean invoke = name(client, "type", "").equalsIgnoreCase("invoke");
      boolean pairAnyway = NEVER_KEYED.contains(name(client, "f", "txn").toLowerCase(Locale.ROOT));
      if (invoke && !pairAnyway && !hasSteps(client)) {
        any = true;
        if (!(client.fields().get("value") instanceof Datum.Items items)
            || items.items().size() != 2) {
          return false;
        }
      }
    }
    return any;
  }

  private static boolean hasSteps(Client client) {
    return TransactionSyntax.hasSteps(name(client, "value", ""));
  }

  private static Event.Type type(Client client) {
    String word = name(client, "type", "").toUpperCase(Locale.ROOT);
    for (Event.Type type : Event.Type.values()) {
      if (type.name().equals(word)) {
        return type;
      }
    }
    throw new MalformedHistoryException(
        client.position(), "type \"" + word + "\" is not one of invoke, ok, fail, info");
  }

  private static int process(Client client) {
    String text = name(client, "process", "0");
    try {
      int process = Integer.parseInt(text);
      if (process >= 0) {
        return process;
      }
    } catch (NumberFormatException e) {
      // Reported below, with the position.
    }
    throw new MalformedHistoryException(
        client.position(), "process " + text + " is not from 0 to " + Integer.MAX_VALUE);
  }

  private static long nanos(Client client, long before) {
    String text = name(client, "time", "");
    if (text.isEmpty()) {
      return before;
    }
    try {
      BigDecimal time = new BigDecimal(text);
      return (isUpper(client) ? time.scaleByPowerOfTen(MILLI_DIGITS) : time).longValueExact();
    } catch (ArithmeticException | NumberFormatException e) {
      throw new MalformedHistoryException(
          client.position(), "time \"" + text + "\" is not a valid time");
    }
  }

  private static boolean isUpper(Client client) {
    String type = name(client, "type", "");
    return type.equals(type.toUpperCase(Locale.ROOT));
  }

  private static boolean isNumber(String text) {
    return !text.isEmpty()
        && text.substring(text.startsWith("-") && text.length() > 1 ? 1 : 0)
            .chars()
            .allMatch(Character::isDigit);
  }

  /** Returns a scalar field as text, whether it is a keyword, a string or a number. */
  private static String name(Client client, String field, String missing) {
    String text = client.fields().getOrDefault(field, Datum.Atom.NIL).plain();
    return text == null ? missing : text;
  }
}
