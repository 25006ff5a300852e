package io.capstan.jepsen.history.foreign;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An EDN or JSON value, without tags or distinct sequence types, which histories do not need. */
public sealed interface Datum {

  /** A number, keyword (without its colon), symbol, boolean or nil, as written. */
  record Atom(String name) implements Datum {
    /** EDN's nil and JSON's null. */
    public static final Atom NIL = new Atom("nil");
  }

  record Text(String value) implements Datum {}

  /** A vector, list, set or array. */
  record Items(List<Datum> items) implements Datum {
    public Items {
      items = List.copyOf(items);
    }
  }

  /** A map or object, keyed by the text of its keys. */
  record Table(Map<String, Datum> fields) implements Datum {
    public Table {
      fields = Map.copyOf(fields);
    }
  }

  /** Returns the event value: null for nil, a string without quotes, and EDN for anything else. */
  default @Nullable String plain() {
    if (this instanceof Text text) {
      return text.value();
    }
    return equals(Atom.NIL) ? null : edn();
  }

  /** Returns this datum as EDN. Equal values have equal text, except for the order in sets. */
  default String edn() {
    if (this instanceof Atom atom) {
      return atom.name();
    } else if (this instanceof Text text) {
      return '"' + text.value().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    } else if (this instanceof Items items) {
      return items.items().stream().map(Datum::edn).collect(Collectors.joining(" ", "[", "]"));
    } else if (this instanceof Table table) {
      return table.fields().entrySet().stream()
          .sorted(Map.Entry.comparingByKey())
          .map(field -> field.getKey() + " " + field.getValue().edn())
          .collect(Collectors.joining(", ", "{", "}"));
    }
    throw new AssertionError("unhandled datum: " + this);
  }
}
