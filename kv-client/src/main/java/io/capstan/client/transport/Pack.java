package io.capstan.client.transport;

import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Put;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.RequestId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The builder of one packed item of a request frame. Not thread-safe. */
sealed interface Pack {
  /** Returns true if a packable operation of the same kind may join. */
  boolean admits(Exchange exchange);

  void add(long id, Exchange exchange);

  RequestFrame.Item.Builder toItem();

  /** A pack of gets. It lists their sessions and shards only if they differ. */
  final class Gets implements Pack {
    private final PackedGets.Builder gets = PackedGets.newBuilder();
    private final List<AttemptHeader> headers = new ArrayList<>();
    private final AttemptHeader first;
    private final boolean mayMix;
    private boolean shardsDiffer;
    private boolean sessionsDiffer;

    Gets(Exchange first, boolean mayMix) {
      this.first = first.header();
      this.mayMix = mayMix;
    }

    @Override
    public boolean admits(Exchange exchange) {
      AttemptHeader header = exchange.header();
      return header.shared().equals(first.shared())
          && (mayMix
              ? (header.shard() == AttemptHeader.NO_SHARD)
                  == (first.shard() == AttemptHeader.NO_SHARD)
              : header.hasShardOf(first) && header.session().equals(first.session()));
    }

    @Override
    public void add(long id, Exchange exchange) {
      AttemptHeader header = exchange.header();
      headers.add(header);
      shardsDiffer = shardsDiffer || !header.hasShardOf(first);
      sessionsDiffer = sessionsDiffer || !header.session().equals(first.session());
      gets.addIds(id).addKeys(exchange.operation().getGet().getKey());
    }

    @Override
    public RequestFrame.Item.Builder toItem() {
      OperationHeader.Builder header = shardsDiffer ? first.shared().toBuilder() : first.routed();
      if (shardsDiffer) {
        headers.forEach(each -> gets.addShards(each.shard()));
      }
      if (sessionsDiffer) {
        headers.forEach(each -> gets.addSessions(each.session()));
      } else {
        header.setSession(first.session());
      }
      return RequestFrame.Item.newBuilder().setHeader(header).setGets(gets);
    }
  }

  /** A pack of stamped puts, or of the puts of one shard and deduplication session. */
  final class Puts implements Pack {
    private final PackedPuts.Builder puts = PackedPuts.newBuilder();
    private final AttemptHeader first;

    /** The highest of the puts, because a lower one could leave a put beyond the window. */
    private long firstIncomplete;

    private long lowestSequence = Long.MAX_VALUE;

    Puts(Exchange first) {
      this.first = first.header();
      puts.setTtlMillis(first.operation().getPut().getTtlMillis());
    }

    @Override
    public boolean admits(Exchange exchange) {
      AttemptHeader header = exchange.header();
      return header.shared().equals(first.shared())
          && header.hasShardOf(first)
          && exchange.operation().getPut().getTtlMillis() == puts.getTtlMillis()
          && admitsId(header.requestId());
    }

    /** Keeps a put that was just abandoned apart from those that declare it complete. */
    private boolean admitsId(@Nullable RequestId id) {
      RequestId firstId = first.requestId();
      if (id == null || firstId == null) {
        return id == null && firstId == null;
      }
      return id.getSession() == firstId.getSession()
          && id.getSequence() >= firstIncomplete
          && id.getFirstIncomplete() <= lowestSequence;
    }

    @Override
    public void add(long id, Exchange exchange) {
      Put put = exchange.operation().getPut();
      puts.addIds(id).addKeys(put.getKey()).addValues(put.getValue());
      RequestId requestId = exchange.header().requestId();
      if (requestId == null) {
        puts.addStamps(exchange.header().stamp());
      } else {
        puts.addSequences(requestId.getSequence());
        firstIncomplete = Math.max(firstIncomplete, requestId.getFirstIncomplete());
        lowestSequence = Math.min(lowestSequence, requestId.getSequence());
      }
    }

    @Override
    public RequestFrame.Item.Builder toItem() {
      OperationHeader.Builder header = first.routed();
      RequestId id = first.requestId();
      if (id != null) {
        header.setRequestId(id.toBuilder().clearSequence().setFirstIncomplete(firstIncomplete));
      }
      return RequestFrame.Item.newBuilder().setHeader(header).setPuts(puts);
    }
  }
}
