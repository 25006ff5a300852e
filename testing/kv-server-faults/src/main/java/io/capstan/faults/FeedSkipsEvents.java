package io.capstan.faults;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.capstan.log.v1.FeedBatch;
import io.capstan.server.core.feed.FeedView;
import io.capstan.server.core.history.HistoryView;
import io.capstan.server.core.history.Records;
import io.capstan.server.strong.apply.ChangeWaiters;
import io.capstan.server.strong.apply.FeedSnapshot;
import io.capstan.server.strong.apply.HistoryReader;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.function.Function;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The fault {@code feed-skips-events}, which hides the changes of about one log entry in 37 from
 * the readers of a change feed. All replicas hide the same ones.
 *
 * <p>Violates the delivery of every committed change.
 */
public final class FeedSkipsEvents implements BrokenMode {
  /** A prime, because the positions of batches are multiples of a power of two. */
  private static final int PERIOD = 37;

  @Override
  public String name() {
    return "feed-skips-events";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return new ShardReplica(own.shard(), own.log(), new SkippingRows(own.rows()));
  }

  private record SkippingRows(RowReader own) implements ForwardingRows {
    @Override
    public HistoryReader history() {
      return new SkippingReader(own.history());
    }
  }

  private record SkippingReader(HistoryReader own) implements HistoryReader {
    @Override
    public <T> T readFeed(int keyspaceIncarnation, Function<FeedSnapshot, T> reading) {
      return own.readFeed(
          keyspaceIncarnation,
          snapshot -> {
            FeedView feed =
                new FeedView(
                    new SkippingRecords(snapshot.feed().records()), snapshot.feed().head());
            return reading.apply(new FeedSnapshot(feed, snapshot.applied(), snapshot.rows()));
          });
    }

    @Override
    public <T> T read(int keyspaceIncarnation, Function<HistoryView, T> reading) {
      return own.read(keyspaceIncarnation, reading);
    }

    @Override
    public <T> T lookUp(int keyspaceIncarnation, Function<HistoryView, T> reading) {
      return own.lookUp(keyspaceIncarnation, reading);
    }

    @Override
    public long leaseTime(long wallMillis) {
      return own.leaseTime(wallMillis);
    }

    @Override
    public ChangeWaiters waiters() {
      return own.waiters();
    }
  }

  private record SkippingRecords(Records own) implements Records {
    @Override
    public <M extends MessageLite> @Nullable M get(ByteString key, Parser<M> parser) {
      return own.get(key, parser);
    }

    @Override
    public <M extends MessageLite> Iterable<Keyed<M>> scan(
        ByteString from, ByteString to, int step, Parser<M> parser) {
      return () ->
          StreamSupport.stream(own.scan(from, to, step, parser).spliterator(), false)
              .filter(found -> !isSkipped(found.value()))
              .iterator();
    }

    private static boolean isSkipped(MessageLite record) {
      return record instanceof FeedBatch batch
          && batch.getChanges(0).getEvent().getPosition() % PERIOD == 0;
    }
  }
}
