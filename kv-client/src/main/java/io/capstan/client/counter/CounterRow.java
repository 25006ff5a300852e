package io.capstan.client.counter;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.v1.CrdtUpdate;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** One counter, with the session, quorum and deadline of the caller that adds to it. */
public interface CounterRow {
  String keyspace();

  ByteString key();

  Duration deadline();

  /** Returns a view of the cluster that has the keyspace, if it exists. */
  CompletionStage<ClusterView> view();

  /** Returns true if one write can stand for the additions of this caller and the other. */
  boolean writesLike(CounterRow other);

  /** Returns true if totals are stored in the counter's own row, rather than in part rows. */
  boolean hasState(ClusterView view);

  /** Returns this counter with another deadline, in only one incarnation of its keyspace. */
  CounterRow confinedTo(int incarnation, Duration deadline);

  /** Sets a running total, and returns whether a majority of the replicas has it durably. */
  CompletionStage<Boolean> contribute(CrdtUpdate.Contribute total);

  /** Writes a part row. */
  CompletionStage<?> put(byte[] row, byte[] value);
}
