package io.capstan.client.retry;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.HeldToken;
import io.capstan.protocol.OperationTraits;
import io.capstan.ring.KeySlices;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.ScanResult;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.List;
import java.util.Optional;

/**
 * Tracks which version of each row a session has seen, for conflict detection in keyspaces with a
 * conflict journal (conflicts.md Q11).
 */
final class SeenRows {
  private SeenRows() {}

  /** Returns the last seen version to send with a write, or empty if there is none. */
  static ByteString before(HeldToken session, ClusterView view, Request request) {
    List<ByteString> keys = keys(request.operation());
    return journalled(view, request)
        .filter(keyspace -> keys.size() == 1)
        .flatMap(keyspace -> session.lastSeen(keyspace.getIncarnation(), keys.get(0)))
        .map(seen -> ByteString.copyFrom(seen.toBytes()))
        .orElse(ByteString.EMPTY);
  }

  /** Records the row versions in a response, including tombstones. */
  static void note(
      HeldToken session, ClusterView view, Request request, ResponseFrame.Item answer) {
    journalled(view, request)
        .ifPresent(keyspace -> note(session, keyspace.getIncarnation(), request, answer));
  }

  private static void note(
      HeldToken session, int incarnation, Request request, ResponseFrame.Item answer) {
    List<ByteString> keys = keys(request.operation());
    ByteString token = answer.getHeader().getSession();
    if (!keys.isEmpty() && !token.isEmpty()) {
      SessionToken seen = SessionToken.parse(token.toByteArray());
      for (ByteString key : keys) {
        seen.exact(incarnation, KeySlices.sessionHash(incarnation, key))
            .ifPresent(version -> session.saw(incarnation, key, version));
      }
    }
    for (ScanResult.Row row : rows(request.operation(), answer.getOutcome())) {
      if (Version.parse(row.getVersion().toByteArray()) instanceof Stamp version) {
        session.saw(incarnation, row.getKey(), version);
      }
    }
  }

  /** Returns false if fewer than a majority of the replicas may have a row in the response. */
  static boolean areSettled(ResponseFrame.Item answer) {
    OutcomeHeader header = answer.getHeader();
    return header.hasRowFloors()
        ? header.getRowFloors().getSettled() || version(answer.getOutcome()).isEmpty()
        : header.getUnsettled().isEmpty();
  }

  /** Returns the version in the outcome of a get or put, or empty if there is none. */
  static ByteString version(Outcome outcome) {
    return outcome.hasPut() ? outcome.getPut().getVersion() : outcome.getGet().getVersion();
  }

  private static Optional<Keyspace> journalled(ClusterView view, Request request) {
    return view.keyspace(request.header().getKeyspace())
        .filter(keyspace -> keyspace.getOptions().getConflictJournal() != 0);
  }

  /** Returns the keys that an operation reads or writes, or none for a scan. */
  static List<ByteString> keys(Operation operation) {
    return switch (OperationTraits.of(operation).rows()) {
      // A stamp-only read does not count as seeing the row.
      case ONE, BATCH ->
          operation.getGet().getStampOnly() ? List.of() : OperationTraits.keys(operation);
      case RANGE, INDEXED, STEPS, IN_SHARD, NONE -> List.of();
    };
  }

  /** Returns the rows of a scan. A keys-only scan does not count as seeing them. */
  private static List<ScanResult.Row> rows(Operation operation, Outcome outcome) {
    if (operation.getScan().getKeysOnly() || operation.getReverseScan().getKeysOnly()) {
      return List.of();
    }
    return outcome.hasReverseScan()
        ? outcome.getReverseScan().getRowsList()
        : outcome.getScan().getRowsList();
  }
}
