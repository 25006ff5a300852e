package io.capstan.server.transport;

import com.google.protobuf.Message;
import io.capstan.peer.v1.CopyMetadataResponse;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.TransferResponse;
import io.capstan.server.transport.budget.PortPolicy;
import io.capstan.v1.BackupGrpc;
import io.capstan.v1.BatchGetResponse;
import io.capstan.v1.CompareAndSetResponse;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.GetResponse;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.ListUsersResponse;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.ScanResponse;
import io.capstan.v1.TransactResponse;
import io.capstan.v1.TransactResult;
import io.grpc.MethodDescriptor;
import java.util.Set;

/** The memory policy of the port for clients and peers. */
final class DataPortPolicy implements PortPolicy {
  /**
   * The limit for the services that carry no rows. It allows a user with thousands of grants, and
   * keeps the audit log and the metadata log free of huge entries.
   */
  private static final long CONTROL_BYTES_MAX = 1 << 20;

  /** Room for a list of about 40,000 files. */
  private static final long CHECKPOINT_BYTES_MAX = 4 << 20;

  /** Room for the whole metadata. */
  private static final long RECOVERY_BYTES_MAX = 16 << 20;

  /** Room for one chunk of a file. */
  private static final long LOAD_BYTES_MAX = 4 << 20;

  /** The reads that are cheap to retry. A refused ReadCheckpoint would restart a backup's copy. */
  private static final Set<Class<?>> READS =
      Set.of(
          GetResponse.class,
          BatchGetResponse.class,
          ScanResponse.class,
          GetClusterResponse.class,
          GetNodeStatusResponse.class,
          ListUsersResponse.class,
          MeasureUsageResponse.class,
          ListConflictsResponse.class,
          ReadMergesResponse.class,
          TransferResponse.class,
          CopyMetadataResponse.class);

  @Override
  public Charge chargeFor(Message response) {
    return hadNoEffect(response) ? Charge.REFUSABLE : Charge.REQUIRED;
  }

  private static boolean hadNoEffect(Message response) {
    if (response instanceof TransactResponse transaction) {
      // A transaction cannot both get and write.
      return transaction.getResult().getResultsList().stream()
          .anyMatch(TransactResult.StepResult::hasRow);
    }
    return READS.contains(response.getClass())
        || (response instanceof CompareAndSetResponse swap && !swap.getResult().getApplied());
  }

  @Override
  public long parsedBytesMax(MethodDescriptor<?, ?> method) {
    if (method.equals(PeerGrpc.getShareCheckpointMethod())) {
      return CHECKPOINT_BYTES_MAX;
    }
    if (method.equals(PeerGrpc.getRecoverMethod())) {
      return RECOVERY_BYTES_MAX;
    }
    if (method.equals(BackupGrpc.getLoadMethod())) {
      return LOAD_BYTES_MAX;
    }
    return KeyValueGrpc.SERVICE_NAME.equals(method.getServiceName())
            || method.equals(PeerGrpc.getReplicateMethod())
        ? Long.MAX_VALUE
        : CONTROL_BYTES_MAX;
  }
}
