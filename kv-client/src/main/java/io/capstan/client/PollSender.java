package io.capstan.client;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.watch.ChangeReader;
import io.capstan.client.watch.Watch;
import io.capstan.client.watch.WatchPolls;
import io.capstan.history.ChangeSource;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The route of shared polls to a keyspace. Those with equal headers are interchangeable. */
record PollSender(OperationHeader header, AsyncKeyspace keyspace) implements ChangeSource {
  /**
   * Returns one watch's access to the client's shared polls.
   *
   * @param quiet whether to wait longer than requested while there are many readers
   */
  static ChangeReader reader(AsyncKeyspace keyspace, int incarnation, boolean quiet) {
    WatchPolls polls = keyspace.watchCalls().polls();
    var sender =
        new PollSender(keyspace.header(incarnation), keyspace.in(new Session(polls.session())));
    return polls.reader(sender.header, sender, keyspace.session(), quiet);
  }

  @Override
  public CompletionStage<ChangesResult> send(ReadChanges request) {
    ReadChanges poll =
        request.toBuilder()
            .setWaitMillis(Math.min(request.getWaitMillis(), Watch.WAIT_MILLIS))
            .build();
    int incarnation = header.getKeyspaceIncarnation();
    return poll.hasFeed()
        ? new Feed(keyspace, incarnation).read(poll)
        : new ShardHistory(keyspace, incarnation, poll.getShard()).send(poll);
  }

  @Override
  public SliceRange slicesOfShard(int slice) {
    ClusterView view = keyspace.cachedView();
    ShardLayout layout = view.layout();
    return layout.hasChanged() && !ShardLayout.isPinned(keyspace.describedIn(view))
        ? SliceRanges.of(layout.shardOf(keyspace.describedIn(view), slice))
        : layout.initialSlices(layout.initialShardOf(slice).getId());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof PollSender that && header.equals(that.header);
  }

  @Override
  public int hashCode() {
    return header.hashCode();
  }
}
