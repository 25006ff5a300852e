package io.capstan.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.util.Spelling;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The limits and checks of index definitions. The checks throw {@link CapstanException}. */
public final class IndexDefinitions {
  /** The maximum number of indexes of a keyspace. */
  public static final int INDEXES_MAX = 8;

  /** The maximum number of fields of an index. */
  public static final int FIELDS_MAX = 8;

  /** The maximum index work, in approximate bytes, of a batch or a transaction in one shard. */
  public static final int INDEX_WORK_MAX = 16 << 20;

  /** The maximum length of an index name, in characters. */
  public static final int INDEX_NAME_MAX = 64;

  /** The maximum size in bytes of a field's JSON pointer. */
  public static final int POINTER_BYTES_MAX = 256;

  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9_-]*");
  private static final Pattern STRAY_TILDE = Pattern.compile("~(?![01])");

  private IndexDefinitions() {}

  /** Checks the name and the fields of a new index. */
  public static void check(String name, List<String> fields) {
    checkName(name);
    if (fields.isEmpty()) {
      throw invalid("an index needs at least one field, which is a JSON pointer such as /status");
    }
    checkAtMost("index fields", fields.size(), "FIELDS_MAX", FIELDS_MAX);
    var seen = new HashSet<String>();
    for (String field : fields) {
      checkPointer(field);
      if (!seen.add(field)) {
        throw invalid("the field " + quoted(field) + " is listed twice");
      }
    }
  }

  /** Checks that a name has the form of a keyspace's name. */
  public static void checkName(String name) {
    checkAtMost("index name characters", name.length(), "INDEX_NAME_MAX", INDEX_NAME_MAX);
    if (!NAME.matcher(name).matches()) {
      throw invalid(
          "the index name %s must start with a-z and contain only a-z, 0-9, '-' and '_'"
              .formatted(quoted(name)));
    }
  }

  /** Checks the number of indexes that a keyspace would have. */
  public static void checkCount(int indexes) {
    checkAtMost("indexes of the keyspace", indexes, "INDEXES_MAX", INDEXES_MAX);
  }

  /** Throws OPERATION_UNSUPPORTED unless the keyspace can have indexes. */
  public static void requireSupported(Keyspace keyspace) {
    if (keyspace.getMode() == Mode.MODE_EVENTUAL || keyspace.hasHistory()) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "the keyspace %s %s; indexes need a STRONG keyspace without history"
              .formatted(
                  keyspace.getName(), keyspace.hasHistory() ? "has history" : "is EVENTUAL"));
    }
  }

  public static Optional<IndexDefinition> find(Keyspace keyspace, String name) {
    for (IndexDefinition index : keyspace.getIndexes().getIndexesList()) {
      if (index.getName().equals(name)) {
        return Optional.of(index);
      }
    }
    return Optional.empty();
  }

  /** Returns whether the keyspace has an index, and throws INDEX_EXISTS if its fields differ. */
  public static boolean has(Keyspace keyspace, String name, List<String> fields) {
    Optional<List<String>> existing = find(keyspace, name).map(IndexDefinition::getFieldsList);
    if (existing.isPresent() && !existing.get().equals(fields)) {
      throw CapstanException.of(
          Failure.INDEX_EXISTS,
          "the index %s of keyspace %s has the fields %s, not %s; an index cannot be changed"
              .formatted(name, keyspace.getName(), quoted(existing.get()), quoted(fields)));
    }
    return existing.isPresent();
  }

  private static List<String> quoted(List<String> fields) {
    return fields.stream().map(IndexDefinitions::quoted).toList();
  }

  /** Returns the index, or throws INDEX_UNKNOWN with the names of the keyspace's indexes. */
  public static IndexDefinition require(Keyspace keyspace, String name) {
    return find(keyspace, name).orElseThrow(() -> unknown(keyspace, name));
  }

  private static CapstanException unknown(Keyspace keyspace, String name) {
    List<String> names =
        keyspace.getIndexes().getIndexesList().stream().map(IndexDefinition::getName).toList();
    return CapstanException.of(
        Failure.INDEX_UNKNOWN,
        "the keyspace %s has no index %s; %s"
            .formatted(
                keyspace.getName(),
                quoted(name),
                names.isEmpty()
                    ? "it has no indexes, and kv index create adds one"
                    : "its indexes are " + String.join(", ", names)));
  }

  private static void checkPointer(String field) {
    checkAtMost(
        "field bytes", field.getBytes(UTF_8).length, "POINTER_BYTES_MAX", POINTER_BYTES_MAX);
    checkUnicode("a field", field);
    if (!field.isEmpty() && !field.startsWith("/")) {
      String path = field.startsWith("$.") ? field.substring(2) : field;
      throw invalid(
          "the field %s is not a JSON pointer, which has a slash before each name, as in %s"
              .formatted(quoted(field), quoted("/" + path.replace('.', '/'))));
    }
    if (STRAY_TILDE.matcher(field).find()) {
      throw invalid(
          "the field %s is not a JSON pointer; within a name, write ~0 for '~' and ~1 for '/'"
              .formatted(quoted(field)));
    }
  }

  /** Refuses unpaired surrogates, which a protocol message would turn into question marks. */
  static void checkUnicode(String what, String text) {
    if (text.codePoints().anyMatch(each -> each >= 0xD800 && each <= 0xDFFF)) {
      throw invalid(what + " has an unpaired surrogate; text must be valid Unicode");
    }
  }

  static void checkAtMost(String what, int seen, String limit, int max) {
    if (seen > max) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED, what + ": " + seen + ", limit " + limit + " = " + max);
    }
  }

  static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }

  /** Quotes a caller's text for a message, and shortens it to the longest valid pointer. */
  static String quoted(String text) {
    boolean fits = text.length() <= POINTER_BYTES_MAX;
    return '"' + Spelling.visible(fits ? text : text.substring(0, POINTER_BYTES_MAX) + "...") + '"';
  }
}
