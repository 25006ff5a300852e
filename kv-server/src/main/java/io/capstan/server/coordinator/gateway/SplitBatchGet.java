package io.capstan.server.coordinator.gateway;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.KeySlices;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.BatchGet;
import io.capstan.v1.BatchGetResult;
import io.capstan.v1.GetResult;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/** A batch get in an EVENTUAL keyspace, with one subrequest per set of replicas. */
final class SplitBatchGet implements SplitRead {
  private final List<ByteString> keys;
  private final List<List<Integer>> positions;
  private final BatchGetResult.Builder results = BatchGetResult.newBuilder();
  private long bytes;

  SplitBatchGet(ClusterState state, Keyspace keyspace, List<ByteString> keys) {
    this.keys = keys;
    this.positions =
        SplitRead.groupByReplicas(state, keys.size(), i -> KeySlices.of(keyspace, keys.get(i)));
    results.addAllResults(Collections.nCopies(keys.size(), GetResult.getDefaultInstance()));
  }

  @Override
  public int subrequests() {
    return positions.size();
  }

  @Override
  public Operation subrequest(int index) {
    BatchGet.Builder subrequest = BatchGet.newBuilder();
    positions.get(index).forEach(position -> subrequest.addKeys(keys.get(position)));
    return Operation.newBuilder().setBatchGet(subrequest).build();
  }

  @Override
  public void add(int index, Outcome outcome) {
    bytes += outcome.getSerializedSize();
    Limits.checkAnswer(bytes);
    Iterator<GetResult> rows = outcome.getBatchGet().getResultsList().iterator();
    positions.get(index).forEach(position -> results.setResults(position, rows.next()));
  }

  @Override
  public Outcome outcome() {
    return Outcome.newBuilder().setBatchGet(results).build();
  }
}
