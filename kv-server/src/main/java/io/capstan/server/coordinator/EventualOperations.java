package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.replication.quorum.SliceQuorums;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.PackedPuts;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** The coordinator of EVENTUAL operations on slices that this node replicates. Thread-safe. */
public final class EventualOperations {
  private final String self;
  private final WriteStamps stamps;
  private final PlacementRetries retries;
  private final EventualReads reads;
  private final PackedEventualGets packedGets;
  private final PackedEventualPuts packedPuts;
  private final EventualWrites writes;
  private final EventualScans scans;
  private final SiblingsOperations siblings;

  /** Creates the coordinator. {@code workers} merges scan pages and continues batch reads. */
  public EventualOperations(
      String self,
      Placements placements,
      SliceQuorums quorum,
      ClockSkew skew,
      WriteStamps stamps,
      StalenessChecks checks,
      Ticker ticker,
      Executor workers) {
    this.self = self;
    this.stamps = stamps;
    this.retries = new PlacementRetries(placements, ticker, workers);
    this.reads = new EventualReads(quorum, skew, checks, workers);
    this.packedGets = new PackedEventualGets(quorum, placements, skew, checks);
    this.packedPuts = new PackedEventualPuts(quorum, placements, stamps, ticker);
    this.writes = new EventualWrites(quorum, stamps);
    this.siblings = new SiblingsOperations(quorum, skew, reads, writes, workers);
    this.scans = new EventualScans(quorum, skew, ticker, workers);
  }

  /** Executes one operation. The stage fails if it is rejected or its outcome is unknown. */
  public CompletionStage<Response> execute(ClusterState state, Keyspace keyspace, Request request) {
    return UnstampedWrite.matches(request)
        ? new UnstampedWrite(state, keyspace, request, stamps, step -> run(state, keyspace, step))
            .execute()
        : run(state, keyspace, request);
  }

  /** Executes packed gets. See {@link Coordinator#getAll}. */
  public CompletionStage<PackedResponse> getAll(
      ClusterState state, Keyspace keyspace, Request first, List<ByteString> keys) {
    return packedGets.getAll(new EventualContext(state, self, keyspace, first), keys);
  }

  /** Executes packed puts. See {@link Coordinator#putAll}. */
  public CompletionStage<PackedPutsResponse> putAll(
      ClusterState state, Keyspace keyspace, Request first, PackedPuts puts) {
    return packedPuts.putAll(new EventualContext(state, self, keyspace, first), puts);
  }

  private CompletionStage<Response> run(ClusterState state, Keyspace keyspace, Request stamped) {
    return retries.run(
        state,
        keyspace,
        stamped,
        (placed, found) -> once(new EventualContext(placed, self, found, stamped)));
  }

  private CompletionStage<Response> once(EventualContext context) {
    Operation.KindCase kind = context.request().operation().getKindCase();
    boolean hasSiblings = context.keyspace().getSiblings();
    return switch (kind) {
      case GET -> hasSiblings ? siblings.get(context) : reads.get(context);
      case BATCH_GET -> hasSiblings ? siblings.batchGet(context) : reads.batchGet(context);
      case SCAN, REVERSE_SCAN -> scans.scan(context);
      case PUT, DELETE -> hasSiblings ? siblings.write(context) : writes.write(context);
      default ->
          throw CapstanException.of(
              Failure.OPERATION_UNSUPPORTED,
              "keyspace '%s' is EVENTUAL: %s"
                  .formatted(
                      context.keyspace().getName(),
                      hasSiblings ? alternativeWithSiblings(kind) : alternative(kind)));
    };
  }

  private static String alternativeWithSiblings(Operation.KindCase kind) {
    return switch (kind) {
      case COMPARE_AND_SET ->
          "a compare-and-set needs a STRONG keyspace; update the siblings instead: a put replaces"
              + " only those that its writer has seen";
      case INCREMENT -> "an increment needs a STRONG keyspace; use a CRDT counter instead";
      default -> alternative(kind);
    };
  }

  /** Returns the error text for an operation that needs a total order of writes. */
  private static String alternative(Operation.KindCase kind) {
    return switch (kind) {
      case COMPARE_AND_SET ->
          "a compare-and-set needs a STRONG keyspace; use a put instead (the last write wins)";
      case INCREMENT ->
          "an increment needs a STRONG keyspace; put one row per writer and sum them instead";
      case TOUCH ->
          "touch needs a STRONG keyspace; put the value again with the new time to live instead";
      case GET_AND_SET ->
          "a get-and-set needs a STRONG keyspace; get the row and then write it instead (this is"
              + " not atomic)";
      case BATCH_WRITE ->
          "an atomic batch needs a STRONG keyspace; write the rows one by one instead";
      case DELETE_RANGE ->
          "a range delete needs a STRONG keyspace; scan the range and delete the rows one by one"
              + " instead";
      default -> "the operation needs a STRONG keyspace";
    };
  }
}
