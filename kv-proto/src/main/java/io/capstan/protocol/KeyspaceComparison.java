package io.capstan.protocol;

import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The comparison of a required keyspace with an existing one.
 *
 * <p>Permanent properties must be equal, because they determine which operations work. An option
 * that operators can alter is compared only if the definition sets it, so that tuning a keyspace
 * does not prevent its applications from starting. A change feed may be longer and larger than
 * required, and have previous values that are not.
 */
public final class KeyspaceComparison {
  /** An option whose existing value is not the requested one. The values are formatted. */
  public record Difference(KeyspaceOption option, String existing, String requested) {
    boolean alterable() {
      return isAlterable(option);
    }
  }

  private KeyspaceComparison() {}

  private static boolean isAlterable(KeyspaceOption option) {
    return !option.isPermanent() || option == KeyspaceOption.PINNED;
  }

  private static boolean isSet(KeyspaceOption option, KeyspaceDefinition definition) {
    return option == KeyspaceOption.MODE
        || OptionValues.isSet(option, OptionValues.holder(option, definition));
  }

  /** Returns the differences, permanent ones first. There are none if the keyspace is suitable. */
  public static List<Difference> differences(KeyspaceDefinition requested, Keyspace existing) {
    KeyspaceDefinition actual = KeyspaceDefinition.of(existing);
    return Stream.of(KeyspaceOption.values())
        .filter(option -> !isAlterable(option) || isSet(option, requested))
        .filter(option -> !exceeds(existing, requested.options(), option))
        .map(o -> new Difference(o, OptionValues.text(o, actual), OptionValues.text(o, requested)))
        .filter(difference -> !difference.existing().equals(difference.requested()))
        .toList();
  }

  /** Returns true if an option gives less consistency or durability than the requested value. */
  public static boolean isWeaker(KeyspaceDefinition requested, Keyspace existing) {
    KeyspaceDefinition actual = KeyspaceDefinition.of(existing);
    return differences(requested, existing).stream()
        .map(Difference::option)
        .anyMatch(o ->
            isWeaker(o, OptionValues.effective(o, actual), OptionValues.effective(o, requested)));
  }

  /** Compares two different values. */
  private static boolean isWeaker(KeyspaceOption option, long has, long needs) {
    return switch (option.guarantee()) {
      case UNAFFECTED -> false;
      case RISES -> isLess(option.type(), has, needs);
      case FALLS -> isLess(option.type(), needs, has);
    };
  }

  /** Compares two different values. Of two quorums that do not imply each other, each is less. */
  private static boolean isLess(OptionType type, long a, long b) {
    return switch (type) {
      case LEVEL -> a != Level.LEVEL_STRONG_VALUE && b != Level.LEVEL_EVENTUAL_VALUE;
      case QUORUM ->
          b == Quorum.QUORUM_ALL_VALUE
              || !(b == Quorum.QUORUM_ONE_VALUE
                  || a == Quorum.QUORUM_ALL_VALUE
                  || a == Quorum.QUORUM_EACH_MAJORITY_VALUE);
      default -> a < b;
    };
  }

  private static boolean exceeds(
      Keyspace existing, AlterKeyspaceRequest asked, KeyspaceOption option) {
    return switch (option) {
      case FEED ->
          asked.getFeedRetentionMillis() > 0
              && existing.getFeed().getRetentionMillis() > asked.getFeedRetentionMillis();
      case FEED_BYTES ->
          asked.getFeedMaxBytes() >= 0
              && existing.getFeed().getMaxBytes() > FeedOptions.maxBytes(asked.getFeedMaxBytes());
      case FEED_PREVIOUS -> existing.getFeed().getPrevious();
      default -> false;
    };
  }

  /**
   * Returns the request that gives a keyspace at least the requested change feed, and the requested
   * options that are set after a creation. It is empty if the keyspace lacks none of these.
   */
  public static Optional<AlterKeyspaceRequest> extension(
      KeyspaceDefinition requested, Keyspace existing) {
    AlterKeyspaceRequest asked = requested.options();
    AlterKeyspaceRequest.Builder change = missingAfterCreation(requested, existing);
    if (asked.getFeedRetentionMillis() > existing.getFeed().getRetentionMillis()) {
      change.setFeedRetentionMillis(asked.getFeedRetentionMillis());
    }
    if (asked.getFeedMaxBytes() > existing.getFeed().getMaxBytes()
        && (FeedOptions.isOn(existing) || change.hasFeedRetentionMillis())) {
      change.setFeedMaxBytes(asked.getFeedMaxBytes());
    }
    if (FeedOptions.lacksPrevious(asked, existing)) {
      change.setFeedPrevious(true);
    }
    return change.build().equals(AlterKeyspaceRequest.getDefaultInstance())
        ? Optional.empty()
        : Optional.of(change.setName(requested.name()).build());
  }

  /**
   * Returns the request that completes a creation, if the keyspace lacks only options that are
   * {@linkplain KeyspaceOption#isSetAfterCreation set in a second step}. Its creator may be slow or
   * have crashed.
   */
  public static Optional<AlterKeyspaceRequest> completion(
      KeyspaceDefinition requested, Keyspace existing) {
    AlterKeyspaceRequest.Builder change = missingAfterCreation(requested, existing);
    List<KeyspaceOption> missing = OptionValues.setIn(change);
    return !missing.isEmpty()
            && differences(requested, existing).stream().allMatch(d -> missing.contains(d.option()))
        ? Optional.of(change.setName(requested.name()).build())
        : Optional.empty();
  }

  /**
   * Returns the requested options of a creation's second step that the keyspace lacks, and previous
   * values if its feed lacks those.
   */
  public static AlterKeyspaceRequest.Builder missingAfterCreation(
      KeyspaceDefinition requested, Keyspace existing) {
    var change = AlterKeyspaceRequest.newBuilder();
    for (KeyspaceOption option : KeyspaceOption.where(KeyspaceOption::isSetAfterCreation)) {
      long value = OptionValues.get(option, requested.options());
      if (value != 0 && OptionValues.stored(option, existing) == 0) {
        OptionValues.set(option, change, value);
      }
    }
    if (FeedOptions.isOn(existing) && FeedOptions.lacksPrevious(requested.options(), existing)) {
      change.setFeedPrevious(true);
    }
    return change;
  }

  /**
   * Returns the options of a creation's second step that an alteration set, but its result lacks. A
   * node of an earlier release ignores them.
   */
  public static List<KeyspaceOption> ignored(AlterKeyspaceRequest request, Keyspace changed) {
    return OptionValues.setIn(request).stream()
        .filter(KeyspaceOption::isSetAfterCreation)
        .filter(o -> OptionValues.get(o, request) != OptionValues.stored(o, changed))
        .toList();
  }

  /** Returns a message with each difference and the remedy, or empty if there is no difference. */
  public static Optional<String> mismatch(KeyspaceDefinition requested, Keyspace existing) {
    return message(requested, existing, differences(requested, existing));
  }

  /** Like {@link #mismatch}, but for only the permanent properties that the definition sets. */
  public static Optional<String> unalterable(KeyspaceDefinition requested, Keyspace existing) {
    return message(
        requested,
        existing,
        differences(requested, existing).stream()
            .filter(difference -> !difference.alterable() && isSet(difference.option(), requested))
            .toList());
  }

  private static Optional<String> message(
      KeyspaceDefinition requested, Keyspace existing, List<Difference> differences) {
    if (differences.isEmpty()) {
      return Optional.empty();
    }
    String listed =
        differences.stream()
            .map(d ->
                "%s is %s instead of %s%s"
                    .formatted(
                        d.option().flag(),
                        d.existing(),
                        d.requested(),
                        d.alterable() || isConvertible(requested, existing)
                            ? ""
                            : " (not alterable)"))
            .collect(Collectors.joining(", "));
    return Optional.of(
        "keyspace '%s' already exists, but %s; change the specification, or %s"
            .formatted(requested.name(), listed, remedy(requested, existing, differences)));
  }

  private static boolean isConvertible(KeyspaceDefinition requested, Keyspace existing) {
    return Stream.of(requested, KeyspaceDefinition.of(existing))
        .map(KeyspaceDefinition::permanent)
        .noneMatch(each -> each.getSiblings() || each.hasHistory());
  }

  private static String remedy(
      KeyspaceDefinition requested, Keyspace existing, List<Difference> differences) {
    String name = requested.name();
    if (!differences.stream().allMatch(Difference::alterable)) {
      return isConvertible(requested, existing)
          ? "change the keyspace with kv keyspace convert %s. To accept either layout, add anyLayout (any_layout in Python and HTTP)"
              .formatted(name)
          : "use another name and copy the rows";
    }
    return differences.stream()
        .map(d -> OptionValues.arguments(d.option(), d.requested()))
        .collect(Collectors.joining(" ", "run: kv keyspace alter " + name + " ", ""));
  }

  /** Returns the name and the properties that are set, such as {@code logins (mode=strong)}. */
  public static String describe(KeyspaceDefinition definition) {
    return KeyspaceOption.where(option -> isSet(option, definition)).stream()
        .map(option -> option.flag() + "=" + OptionValues.text(option, definition))
        .collect(Collectors.joining(", ", definition.name() + " (", ")"));
  }
}
