package io.capstan.protocol;

import io.capstan.limits.Limits;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import io.capstan.v1.Retention;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The comparison of a required keyspace with an existing one.
 *
 * <p>Permanent properties must be equal, because they determine which operations work. An option
 * that operators can alter is compared only if the definition sets it, so that tuning a keyspace
 * does not prevent its applications from starting. A change feed may be longer and larger than
 * required.
 */
public final class KeyspaceComparison {
  private static final String PINNED = "pinned";
  private static final String FEED = "feed";
  private static final String FEED_BYTES = "feed-bytes";

  /**
   * A property whose existing value is not the requested one.
   *
   * @param option the flag of {@code kv keyspace create}, without the leading dashes
   */
  public record Difference(String option, String existing, String requested, boolean alterable) {}

  /** A property. Its function returns equal values for a default and for its explicit form. */
  private record Property(
      String option,
      boolean alterable,
      Predicate<KeyspaceDefinition> isSet,
      Function<KeyspaceDefinition, Object> value) {
    String in(KeyspaceDefinition definition) {
      return value.apply(definition).toString();
    }
  }

  private static final List<Property> PROPERTIES =
      List.of(
          permanent("mode", k -> true, k -> text(k.getMode())),
          permanent("hash-tags", k -> k.getHashTags(), k -> k.getHashTags()),
          permanent(
              "history", k -> k.hasHistory(), k -> k.hasHistory() ? text(k.getHistory()) : "none"),
          permanent("siblings", k -> k.getSiblings(), k -> k.getSiblings()),
          permanent(
              "linearizable-register",
              k -> k.getLinearizableRegister(),
              k -> k.getLinearizableRegister()),
          new Property(
              PINNED,
              true,
              d -> d.permanent().getPinned(),
              d -> d.permanent().getPinned() || d.permanent().hasHistory()),
          alterable("default-level", o -> o.hasDefaultLevel(), o -> level(o.getDefaultLevel())),
          alterable(
              "max-value-bytes",
              o -> o.hasMaxValueBytes(),
              o -> o.getMaxValueBytes() == 0 ? Limits.VALUE_BYTES_MAX : o.getMaxValueBytes()),
          alterable("read-quorum", o -> o.hasReadQuorum(), o -> quorum(o.getReadQuorum())),
          alterable("write-quorum", o -> o.hasWriteQuorum(), o -> quorum(o.getWriteQuorum())),
          alterable("min-write", o -> o.hasMinWrite(), o -> Math.max(1, o.getMinWrite())),
          alterable(
              "sync-interval", o -> o.hasSyncIntervalMillis(), o -> o.getSyncIntervalMillis()),
          alterable("conflict-journal", o -> o.hasConflictJournal(), o -> o.getConflictJournal()),
          alterable(
              FEED,
              o -> o.hasFeedRetentionMillis(),
              o -> FeedOptions.retentionText(o.getFeedRetentionMillis())),
          alterable(
              FEED_BYTES,
              o -> o.hasFeedMaxBytes(),
              o -> FeedOptions.bytesText(o.getFeedMaxBytes())));

  private KeyspaceComparison() {}

  private static Property permanent(
      String option,
      Predicate<CreateKeyspaceRequest> isSet,
      Function<CreateKeyspaceRequest, Object> value) {
    return new Property(
        option, false, d -> isSet.test(d.permanent()), d -> value.apply(d.permanent()));
  }

  private static Property alterable(
      String option,
      Predicate<AlterKeyspaceRequest> isSet,
      Function<AlterKeyspaceRequest, Object> value) {
    return new Property(option, true, d -> isSet.test(d.options()), d -> value.apply(d.options()));
  }

  /** Returns the differences, permanent ones first. There are none if the keyspace is suitable. */
  public static List<Difference> differences(KeyspaceDefinition requested, Keyspace existing) {
    KeyspaceDefinition actual = KeyspaceDefinition.of(existing);
    return PROPERTIES.stream()
        .filter(property -> !property.alterable() || property.isSet().test(requested))
        .filter(property -> !exceeds(existing, requested.options(), property))
        .map(p -> new Difference(p.option(), p.in(actual), p.in(requested), p.alterable()))
        .filter(difference -> !difference.existing().equals(difference.requested()))
        .toList();
  }

  /** Returns true if an option gives less consistency or durability than the requested value. */
  public static boolean isWeaker(KeyspaceDefinition requested, Keyspace existing) {
    return differences(requested, existing).stream().anyMatch(KeyspaceComparison::isWeaker);
  }

  private static boolean isWeaker(Difference difference) {
    String has = difference.existing();
    String needs = difference.requested();
    return switch (difference.option()) {
      case "default-level" -> !has.equals("strong") && !needs.equals("eventual");
      case "read-quorum", "write-quorum" ->
          needs.equals("all")
              || !(needs.equals("one") || has.equals("all") || has.equals("each-majority"));
      case "min-write" -> Long.parseLong(has) < Long.parseLong(needs);
      case "sync-interval" -> Long.parseLong(has) > Long.parseLong(needs);
      default -> false;
    };
  }

  private static boolean exceeds(Keyspace existing, AlterKeyspaceRequest asked, Property property) {
    return switch (property.option()) {
      case FEED ->
          asked.getFeedRetentionMillis() > 0
              && existing.getFeed().getRetentionMillis() > asked.getFeedRetentionMillis();
      case FEED_BYTES ->
          asked.getFeedMaxBytes() >= 0
              && existing.getFeed().getMaxBytes() > FeedOptions.maxBytes(asked.getFeedMaxBytes());
      default -> false;
    };
  }

  /**
   * Returns the request that gives a keyspace at least the requested change feed, or turns on the
   * requested conflict journal. It is empty if the keyspace lacks neither.
   */
  public static Optional<AlterKeyspaceRequest> extension(
      KeyspaceDefinition requested, Keyspace existing) {
    AlterKeyspaceRequest asked = requested.options();
    var change = AlterKeyspaceRequest.newBuilder();
    if (asked.getFeedRetentionMillis() > existing.getFeed().getRetentionMillis()) {
      change.setFeedRetentionMillis(asked.getFeedRetentionMillis());
    }
    if (asked.getFeedMaxBytes() > existing.getFeed().getMaxBytes()
        && (FeedOptions.isOn(existing) || change.hasFeedRetentionMillis())) {
      change.setFeedMaxBytes(asked.getFeedMaxBytes());
    }
    if (asked.getConflictJournal() != 0 && existing.getOptions().getConflictJournal() == 0) {
      change.setConflictJournal(asked.getConflictJournal());
    }
    return change.build().equals(AlterKeyspaceRequest.getDefaultInstance())
        ? Optional.empty()
        : Optional.of(change.setName(requested.name()).build());
  }

  /**
   * Returns the request that completes a creation, if the keyspace lacks only its conflict journal.
   * The creator enables the journal in a second step, and may be slow or have crashed.
   */
  public static Optional<AlterKeyspaceRequest> completion(
      KeyspaceDefinition requested, Keyspace existing) {
    int journal = requested.options().getConflictJournal();
    return journal != 0
            && existing.getOptions().getConflictJournal() == 0
            && differences(requested, existing).size() == 1
        ? Optional.of(
            AlterKeyspaceRequest.newBuilder()
                .setName(requested.name())
                .setConflictJournal(journal)
                .build())
        : Optional.empty();
  }

  /** Returns a message with each difference and the remedy, or empty if there is no difference. */
  public static Optional<String> mismatch(KeyspaceDefinition requested, Keyspace existing) {
    return message(requested, differences(requested, existing));
  }

  /** Like {@link #mismatch}, but for only the permanent properties that the definition sets. */
  public static Optional<String> unalterable(KeyspaceDefinition requested, Keyspace existing) {
    List<String> set =
        PROPERTIES.stream().filter(p -> p.isSet().test(requested)).map(Property::option).toList();
    return message(
        requested,
        differences(requested, existing).stream()
            .filter(difference -> !difference.alterable() && set.contains(difference.option()))
            .toList());
  }

  private static Optional<String> message(
      KeyspaceDefinition requested, List<Difference> differences) {
    if (differences.isEmpty()) {
      return Optional.empty();
    }
    String listed =
        differences.stream()
            .map(
                d ->
                    "%s is %s instead of %s%s"
                        .formatted(
                            d.option(),
                            d.existing(),
                            d.requested(),
                            d.alterable() ? "" : " (not alterable)"))
            .collect(Collectors.joining(", "));
    return Optional.of(
        "keyspace '%s' already exists, but %s; change the specification, or %s"
            .formatted(requested.name(), listed, remedy(requested.name(), differences)));
  }

  private static String remedy(String name, List<Difference> differences) {
    if (!differences.stream().allMatch(Difference::alterable)) {
      return "use another name and copy the rows";
    }
    return differences.stream()
        .map(d -> d.option().equals(PINNED) ? "--pin" : "--" + d.option() + " " + d.requested())
        .collect(Collectors.joining(" ", "run: kv keyspace alter " + name + " ", ""));
  }

  /** Returns the name and the properties that are set, such as {@code logins (mode=strong)}. */
  public static String describe(KeyspaceDefinition definition) {
    return PROPERTIES.stream()
        .filter(property -> property.isSet().test(definition))
        .map(property -> property.option() + "=" + property.in(definition))
        .collect(Collectors.joining(", ", definition.name() + " (", ")"));
  }

  /** Formats a retention as an argument of {@code --history}. */
  public static String text(Retention retention) {
    long millis = retention.getMillis();
    if (millis > 0) {
      return millis % 1000 == 0 ? millis / 1000 + "s" : millis + "ms";
    }
    return retention.getRevisions() > 0 ? Long.toString(retention.getRevisions()) : "all";
  }

  private static String text(Enum<?> constant) {
    return constant.name().substring(constant.name().indexOf('_') + 1).toLowerCase(Locale.ROOT);
  }

  private static String level(Level level) {
    return text(level == Level.LEVEL_UNSPECIFIED ? Level.LEVEL_SESSION : level);
  }

  private static String quorum(Quorum quorum) {
    return text(quorum == Quorum.QUORUM_UNSPECIFIED ? Quorum.QUORUM_MAJORITY : quorum)
        .replace('_', '-');
  }
}
