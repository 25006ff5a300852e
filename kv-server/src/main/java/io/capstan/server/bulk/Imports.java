package io.capstan.server.bulk;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ExportManifest;
import io.capstan.peer.v1.TransferRequest;
import io.capstan.peer.v1.TransferResponse;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Store;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;

/** The receiving side of bulk transfers. Thread-safe. */
public final class Imports implements AutoCloseable {
  /** The time for which a call is retried. Short, because a quorum may need the receiver. */
  static final Duration RETRY_TIME = Duration.ofSeconds(10);

  private static final long BACKOFF_MILLIS_MIN = 20;
  private static final long BACKOFF_MILLIS_MAX = 500;

  /** The transport to other nodes. Every call must time out eventually. */
  public interface Sources {
    CompletionStage<TransferResponse> call(String node, TransferRequest request);
  }

  private final Pace pace;
  final Ticker ticker;
  final ToIntFunction<String> parallelism;
  private final TransferRequest header;
  private final Sources sources;
  private final BooleanSupplier diskHasRoom;
  private volatile boolean closed;

  /**
   * Creates an idle instance.
   *
   * @param parallelism returns the number of files that a download from a node writes at once
   */
  public Imports(
      String self,
      String clusterId,
      Sources sources,
      Pace pace,
      BooleanSupplier diskHasRoom,
      ToIntFunction<String> parallelism,
      Ticker ticker) {
    this.header = TransferRequest.newBuilder().setClusterId(clusterId).setReceiver(self).build();
    this.sources = sources;
    this.pace = pace;
    this.diskHasRoom = diskHasRoom;
    this.parallelism = parallelism;
    this.ticker = ticker;
  }

  /**
   * Asks a node for a new export, and blocks until its checkpoint is durable.
   *
   * @throws ExportUnsupportedException if the node runs an earlier release
   */
  public RemoteExport open(String node, Store store, ByteString subject) throws IOException {
    requireRoom();
    TransferRequest request =
        request()
            .setOpen(TransferRequest.Open.newBuilder().setStore(store).setSubject(subject))
            .build();
    return resume(send(node, request).await(RETRY_TIME).getManifest());
  }

  /** Returns the handle of an earlier export, without checking that it still exists. */
  public RemoteExport resume(ExportManifest manifest) {
    return new RemoteExport(this, manifest);
  }

  /** Asks a node to retain its log, without waiting for the result. */
  public void hold(String node, TransferRequest.Hold hold) {
    sendOnce(node, request().setHold(hold).build());
  }

  public boolean diskHasRoom() {
    return diskHasRoom.getAsBoolean();
  }

  /** Throws if the disk is too full to receive more data. */
  public void requireRoom() throws IOException {
    if (!diskHasRoom()) {
      throw new IOException(
          "this node needs room for the transfer plus twice its disk reserve; free space or enlarge the disk (see 'Disk full' in docs/operations/disks.md)");
    }
  }

  /** Checks the disk and waits for the {@link Pace} before a received chunk is written. */
  public void admit(long bytes, long workedNanos) throws IOException {
    requireRoom();
    try {
      pace.after(bytes, workedNanos);
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  TransferRequest.Builder request() {
    return header.toBuilder();
  }

  void sendOnce(String node, TransferRequest request) {
    Futures.ignoreFailure(sources.call(node, request));
  }

  Call send(String node, TransferRequest request) {
    return new Call(node, request);
  }

  /** Makes all transfers fail at their next chunk. */
  @Override
  public void close() {
    closed = true;
  }

  /** Restores the thread's interrupt status, and returns the exception to throw. */
  static InterruptedIOException interrupted() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("the transfer was interrupted");
  }

  /** A request in flight. */
  final class Call {
    private final String node;
    private final TransferRequest request;
    private CompletionStage<TransferResponse> attempt;

    private Call(String node, TransferRequest request) {
      this.node = node;
      this.request = request;
      this.attempt = sources.call(node, request);
    }

    /** Blocks for the response, and retries transient failures for the given time. */
    TransferResponse await(Duration retryTime) throws IOException {
      long deadline = ticker.nanos() + retryTime.toNanos();
      try {
        for (long pause = BACKOFF_MILLIS_MIN;
            !closed;
            pause = Math.min(2 * pause, BACKOFF_MILLIS_MAX)) {
          try {
            return attempt.toCompletableFuture().get();
          } catch (ExecutionException e) {
            requireRetryable(CapstanException.from(Objects.requireNonNull(e.getCause())), deadline);
          }
          TimeUnit.MILLISECONDS.sleep(pause);
          attempt = sources.call(node, request);
        }
      } catch (InterruptedException e) {
        throw interrupted();
      }
      throw new InterruptedIOException("the node is shutting down");
    }

    private void requireRetryable(CapstanException error, long deadline) throws IOException {
      if (error.failure() == Failure.VERSION_UNSUPPORTED) {
        // A downgrade deletes the exports.
        throw request.hasOpen()
            ? new ExportUnsupportedException(node)
            : new ExportGoneException(node);
      }
      if (!error.failure().mayPass() || ticker.nanos() - deadline >= 0) {
        throw new IOException(
            "the transfer from node " + node + " failed: " + error.getMessage(), error);
      }
    }
  }
}
