package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.history.foreign.EdnReader;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One read or write within a transaction, written as {@code [verb key value]}.
 *
 * @param values the value written or read, or the elements of a list that was read; empty for nil
 */
public record MicroOp(Verb verb, String key, List<String> values) {
  /** The kinds of access. */
  public enum Verb {
    READ,
    APPEND,
    WRITE
  }

  private static final int SHOWN_MAX = 4;

  public MicroOp {
    values = List.copyOf(values);
  }

  public static MicroOp read(String key, List<String> elements) {
    return new MicroOp(Verb.READ, key, elements);
  }

  public static MicroOp append(String key, String element) {
    return new MicroOp(Verb.APPEND, key, List.of(element));
  }

  public boolean isRead() {
    return verb == Verb.READ;
  }

  /** Returns the only value, or {@code nil}. */
  public String value() {
    return values.isEmpty() ? "nil" : values.get(0);
  }

  /** Formats operations on lists as an event value. Keys and elements must be EDN atoms. */
  public static String format(List<MicroOp> steps) {
    return steps.stream()
        .map(step ->
            step.isRead()
                ? "[r %s [%s]]".formatted(step.key, String.join(" ", step.values))
                : "[append %s %s]".formatted(step.key, step.value()))
        .collect(Collectors.joining(" ", "[", "]"));
  }

  /** Parses the result of {@link #format}. */
  public static List<MicroOp> parse(@Nullable String value) {
    return new TxnParser(DataModel.LISTS).steps("", EdnReader.parse(String.valueOf(value)));
  }

  /** Formats a list for display, omitting the start of a long one. */
  static String brief(List<String> list) {
    int omitted = Math.max(0, list.size() - SHOWN_MAX);
    return (omitted > 0 ? "[... " : "[")
        + String.join(" ", list.subList(omitted, list.size()))
        + "]";
  }

  String describe(boolean lists) {
    return "%s %s %s"
        .formatted(
            verb.name().toLowerCase(Locale.ROOT), key, isRead() && lists ? brief(values) : value());
  }
}
