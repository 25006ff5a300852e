package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.KeyspaceComparison;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionValues;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.ring.ShardLayout;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;

/** The checks for nodes of earlier releases, which ignore the options that they do not know. */
final class EarlierReleases {
  private EarlierReleases() {}

  /** Throws unless all nodes support regional quorums, which older ones misread. */
  static void requireRegionalQuorums(ClusterView view) {
    if (!view.hasRegionalQuorums()) {
      throw RegionalQuorums.unsupportedBy(view.toProto());
    }
  }

  static Keyspace requireFeed(AlterKeyspaceRequest request, Keyspace keyspace) {
    requirePrevious(request, keyspace);
    if (ignoredFeed(request, keyspace)) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "keyspace '%s' exists, but a node of an earlier release ignored its change feed; upgrade all nodes, run kv admin upgrade --finish, then kv keyspace alter --feed"
              .formatted(keyspace.getName()));
    }
    return keyspace;
  }

  static Keyspace requirePinned(Keyspace keyspace) {
    if (!ShardLayout.isPinned(keyspace)) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "keyspace '%s' exists, but a node of an earlier release did not pin it; upgrade all nodes, run kv admin upgrade --finish, then pin it"
              .formatted(keyspace.getName()));
    }
    return keyspace;
  }

  /** Throws if the feed, the pin or the conflict journal of a change was ignored. */
  static Keyspace requireApplied(AlterKeyspaceRequest request, Keyspace changed) {
    requirePrevious(request, changed);
    if (ignoredFeed(request, changed)
        || (request.getPin() && !changed.getPinned() && !changed.hasHistory())
        || !KeyspaceComparison.ignored(request, changed).isEmpty()) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "a node of an earlier release ignored the feed, pin or %s of keyspace '%s', and applied any other option; upgrade all nodes, run kv admin upgrade --finish, then try again"
              .formatted(
                  OptionValues.nouns(KeyspaceOption.where(KeyspaceOption::isSetAfterCreation)),
                  request.getName()));
    }
    return changed;
  }

  private static void requirePrevious(AlterKeyspaceRequest request, Keyspace result) {
    if (FeedOptions.lacksPrevious(request, result)) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "keyspace '%s' exists, but a node of an earlier release ignored its previous values; upgrade all nodes, run kv admin upgrade --finish, then kv keyspace alter %s --feed-previous"
              .formatted(result.getName(), result.getName()));
    }
  }

  private static boolean ignoredFeed(AlterKeyspaceRequest request, Keyspace result) {
    return !request.getFeedAtLeast() && !FeedOptions.areApplied(request, result);
  }
}
