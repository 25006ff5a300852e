package io.capstan.protocol;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Get;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.RangeRead;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactOrBuilder;
import java.util.List;

/** The transactions with which clients and gateways hold, scan and release snapshots. */
public final class SnapshotRequests {
  /** The key of a step that exists only to name its keyspace. */
  private static final Get ANY_KEY =
      Get.newBuilder().setKey(ByteString.copyFrom(new byte[1])).build();

  private SnapshotRequests() {}

  /** Returns true if the keyspace can be read from snapshots that span shards. */
  public static boolean supports(Keyspace keyspace) {
    return keyspace.getMode() != Mode.MODE_EVENTUAL && !keyspace.hasHistory();
  }

  /** Throws OPERATION_UNSUPPORTED unless the keyspace {@link #supports} snapshots. */
  public static void requireSupported(Keyspace keyspace) {
    if (!supports(keyspace)) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' %s; a snapshot needs STRONG keyspaces without history"
              .formatted(
                  keyspace.getName(), keyspace.hasHistory() ? "has history" : "is EVENTUAL"));
    }
  }

  /** Returns a transaction that reads one page of the header's keyspace. */
  public static Transact.Builder scan(Scan scan, boolean reverse) {
    var read = RangeRead.newBuilder().setScan(scan).setReverse(reverse);
    return Transact.newBuilder().addSteps(Transact.Step.newBuilder().setScan(read));
  }

  /** Returns a transaction that reads one page of an index of the header's keyspace. */
  public static Transact.Builder query(IndexQuery query) {
    return Transact.newBuilder().addSteps(Transact.Step.newBuilder().setQuery(query));
  }

  /** Returns true if the operation only reads a page, like {@link #scan} and {@link #query}. */
  public static boolean isScan(Operation operation) {
    Transact transact = operation.getTransact();
    return transact.getStepsCount() == 1
        && TransactSteps.readsPage(transact.getSteps(0))
        && !transact.getRelease()
        && !transact.getConfirm()
        && !transact.hasReserve();
  }

  /** Returns an operation's kind for metrics, logs and traces, where a {@link #scan} is a scan. */
  public static Operation.KindCase reportedKind(Operation operation) {
    if (!isScan(operation)) {
      return operation.getKindCase();
    }
    Transact.Step step = operation.getTransact().getSteps(0);
    if (step.hasQuery()) {
      return Operation.KindCase.QUERY;
    }
    return step.getScan().getReverse() ? Operation.KindCase.REVERSE_SCAN : Operation.KindCase.SCAN;
  }

  /** Returns the page that a {@link #scan} or {@link #query} has read. */
  public static ScanResult page(Outcome outcome) {
    return outcome.getTransact().getResults(0).getPage();
  }

  /**
   * Returns a transaction that holds a snapshot of distinct keyspaces, starting with the header's.
   */
  public static Transact.Builder hold(List<String> keyspaces, int lifetimeMillis) {
    var hold = Transact.newBuilder().setHoldMillis(lifetimeMillis);
    keyspaces.forEach(name -> hold.addStepsBuilder().setKeyspace(name).setGet(ANY_KEY));
    return hold;
  }

  /** Returns a transaction that releases a snapshot. The header names one of its keyspaces. */
  public static Transact.Builder release(ByteString snapshot) {
    return Transact.newBuilder()
        .addSteps(Transact.Step.newBuilder().setGet(ANY_KEY))
        .setSnapshot(snapshot)
        .setRelease(true);
  }

  /** Returns a transaction that is routed like a hold, for a later request about its snapshot. */
  public static Transact.Builder routedLike(TransactOrBuilder hold) {
    return Transact.newBuilder().addSteps(hold.getSteps(0));
  }

  public static Operation operation(Transact.Builder transaction) {
    return Operation.newBuilder().setTransact(transaction).build();
  }
}
