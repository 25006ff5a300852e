package io.capstan.server.coordinator.crdt;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.EventualReads;
import io.capstan.server.coordinator.eventual.EventualScans;
import io.capstan.server.coordinator.eventual.EventualWrites;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Gets, puts and deletes in keyspaces with siblings, whose keys name CRDTs or their parts. */
public final class SiblingsOperations {
  private final EventualReads plainReads;
  private final CrdtReads reads;
  private final CrdtWrites updates;
  private final LegacyPartWrites parts;
  private final LegacyPartScans scans;

  public SiblingsOperations(
      SliceQuorums quorum,
      ReadResources resources,
      ClockSkew skew,
      EventualReads plainReads,
      EventualWrites plainWrites,
      Executor workers) {
    CrdtSnapshots snapshots = new CrdtSnapshots(quorum, resources);
    this.scans = new LegacyPartScans(snapshots, resources.workers());
    this.plainReads = plainReads;
    RequestAdditions requests = new RequestAdditions(plainWrites, snapshots, workers);
    this.reads = new CrdtReads(snapshots, skew);
    this.updates = new CrdtWrites(plainWrites, snapshots, requests);
    this.parts = new LegacyPartWrites(plainWrites, updates, requests, snapshots);
  }

  public EventualScans.CrdtPages pages() {
    return scans;
  }

  public CompletionStage<OperationResponse> get(EventualContext context) {
    ByteString key = context.request().operation().getGet().getKey();
    Optional<CrdtKey> crdt = CrdtKey.parse(key);
    if (crdt.isPresent()) {
      return reads.get(context, crdt.get());
    }
    var unused = part(context, key);
    return plainReads.get(context);
  }

  public CompletionStage<OperationResponse> batchGet(EventualContext context) {
    context.request().operation().getBatchGet().getKeysList().forEach(key -> part(context, key));
    return plainReads.batchGet(context);
  }

  public CompletionStage<OperationResponse> write(EventualContext context) {
    ByteString key = EventualWrites.key(context.request().operation());
    Optional<CrdtKey> crdt = CrdtKey.parse(key);
    return crdt.isPresent()
        ? updates.write(context, crdt.get())
        : parts.write(context, part(context, key));
  }

  /** Rejects a CRDT operation whose key is not that of a CRDT in a keyspace with siblings. */
  public static void checkCrdtKey(Keyspace keyspace, Operation operation) {
    if (operation.getGet().hasCrdt()
        || operation.getPut().hasCrdt()
        || operation.getDelete().hasCrdt()) {
      ByteString key =
          operation.hasGet() ? operation.getGet().getKey() : EventualWrites.key(operation);
      if (!keyspace.getSiblings()
          || CrdtKey.containing(key).isEmpty()
          || PartKey.parse(key).isPresent()) {
        throw notAStateRow();
      }
    } else if (operation.hasBatchWrite() && !keyspace.getSiblings()) {
      // A keyspace with siblings refuses every batch.
      for (BatchWrite.Write write : operation.getBatchWrite().getWritesList()) {
        if (write.getPut().hasCrdt() || write.getDelete().hasCrdt()) {
          throw notAStateRow();
        }
      }
    }
  }

  private static CapstanException notAStateRow() {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "a CRDT operation needs the key of a state row in a keyspace with siblings");
  }

  /**
   * Parses the key of a part, and rejects a plain key, which no reader of the keyspace would see.
   */
  private static PartKey part(EventualContext context, ByteString key) {
    return PartKey.parse(key)
        .orElseThrow(() ->
            CapstanException.of(
                Failure.INVALID_ARGUMENT,
                "keyspace '%s' stores siblings and does not accept plain requests: use the Java client, kv, or the HTTP routes for counters, sets and maps (docs/guide/data-types.md)"
                    .formatted(context.keyspace().getName())));
  }
}
