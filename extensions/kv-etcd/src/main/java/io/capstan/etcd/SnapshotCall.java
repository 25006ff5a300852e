package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.MemoryBudget;
import io.capstan.etcd.store.Store;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.RowRevision;
import io.etcd.jetcd.api.SnapshotResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The execution of one etcd Snapshot request. The file is not in etcd's format: it holds the rows
 * of one revision as JSON lines for {@code kv load}. Rows with a lease are omitted, as when a
 * backup is restored.
 *
 * <p>Thread safety: pages are sent one at a time.
 */
final class SnapshotCall {
  // etcdctl accepts a snapshot as complete only if its size modulo BLOCK_BYTES is REMAINDER.
  private static final int BLOCK_BYTES = 512;
  private static final int REMAINDER = 32;

  private final Store store;
  private final ServerCallStreamObserver<SnapshotResponse> answers;
  private final Readiness client;
  private long sent;

  /** A flow-control signal that indicates when the client can accept more data. */
  static final class Readiness {
    private final ServerCallStreamObserver<?> answers;
    private volatile CompletableFuture<Boolean> awaited = new CompletableFuture<>();

    /** Registers the stream's handlers. Must be called before the service method returns. */
    Readiness(ServerCallStreamObserver<?> answers, MemoryAccount account) {
      this.answers = answers;
      answers.setOnReadyHandler(() -> awaited.complete(true));
      answers.setOnCloseHandler(account::close);
      answers.setOnCancelHandler(() -> {
        account.close();
        awaited.complete(false);
      });
    }

    /** Completes with true when the client is ready, or with false if it has canceled the call. */
    CompletionStage<Boolean> await() {
      CompletableFuture<Boolean> next = new CompletableFuture<>();
      awaited = next;
      if (answers.isCancelled() || answers.isReady()) {
        next.complete(!answers.isCancelled());
      }
      return next;
    }
  }

  SnapshotCall(Store store, ServerCallStreamObserver<SnapshotResponse> answers, Readiness client) {
    this.store = store;
    this.answers = answers;
    this.client = client;
  }

  /** Sends all pages but the last, and completes with the last message. */
  CompletionStage<SnapshotResponse> run(MemoryAccount account) {
    Range all = Range.newBuilder().setKeys(store.keys().all()).build();
    return account
        .assemble(() -> {
          account.charge(MemoryBudget.SMALL_BYTES_MAX); // one page and its text
          return completedFuture(all);
        })
        .thenCompose(this::from);
  }

  private CompletionStage<SnapshotResponse> from(Range range) {
    return store
        .history()
        .range(range)
        .thenCompose(result -> {
          RangeResult page = result.getRange();
          ByteString lines = lines(page);
          sent += lines.size();
          SnapshotResponse.Builder response =
              SnapshotResponse.newBuilder().setHeader(store.header(result.getRevision()));
          if (!page.hasNext()) {
            return CompletableFuture.completedFuture(
                response.setBlob(lines.concat(padding())).build());
          }
          answers.onNext(response.setBlob(lines).setRemainingBytes(1).build());
          Range next = page.getNext();
          return client
              .await()
              .thenCompose(ready ->
                  ready
                      ? from(next)
                      : CompletableFuture.completedFuture(SnapshotResponse.getDefaultInstance()));
        });
  }

  private static ByteString lines(RangeResult page) {
    StringBuilder lines = new StringBuilder();
    for (RowRevision row : page.getRowsList()) {
      if (row.getLease() == 0) {
        lines.append("{\"key_base64\":\"").append(base64(row.getKey()));
        lines.append("\",\"value_base64\":\"").append(base64(row.getValue())).append("\"}\n");
      }
    }
    return ByteString.copyFromUtf8(lines.toString());
  }

  private static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }

  private ByteString padding() {
    return ByteString.copyFromUtf8("\n".repeat(Math.floorMod(REMAINDER - sent, BLOCK_BYTES)));
  }
}
