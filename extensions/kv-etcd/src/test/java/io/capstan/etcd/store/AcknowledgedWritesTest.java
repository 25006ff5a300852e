package io.capstan.etcd.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The writes for which a serializable read waits. */
class AcknowledgedWritesTest {
  private final AcknowledgedWrites writes = new AcknowledgedWrites();
  private final List<String> awaited = new ArrayList<>();

  @Test
  void aReadDoesNotSkipTheWaitOnAnOverloadedNode() {
    writes.add(1, 2, ByteString.copyFromUtf8("put"));
    assertFalse(read(CompletableFuture.failedFuture(CapstanException.of(Failure.OVERLOADED, ""))));
  }

  @Test
  void aReadWaitsForTheLatestWriteEvenIfResponsesWereReordered() {
    writes.add(1, 6, ByteString.copyFromUtf8("sixth"));
    writes.add(1, 5, ByteString.copyFromUtf8("fifth"));
    CompletableFuture<Boolean> replica = new CompletableFuture<>();
    assertFalse(read(replica));
    writes.add(2, 2, ByteString.copyFromUtf8("recreated"));
    replica.complete(true);

    assertTrue(read(replica));
    assertTrue(read(replica));
    assertEquals(List.of("sixth", "recreated"), awaited);
  }

  @Test
  void anIsolatedReplicaIsAwaitedOnce() {
    writes.add(1, 2, ByteString.copyFromUtf8("put"));
    for (Failure failure :
        List.of(Failure.PERMISSION_DENIED, Failure.NOT_CAUGHT_UP, Failure.NOT_CAUGHT_UP)) {
      assertTrue(read(CompletableFuture.failedFuture(CapstanException.of(failure, ""))));
    }
    assertEquals(List.of("put", "put"), awaited);
  }

  /** Returns true if the read may proceed. */
  private boolean read(CompletableFuture<Boolean> replica) {
    return writes
        .applied(token -> {
          awaited.add(token.toStringUtf8());
          return replica;
        })
        .handle((applied, failure) -> failure == null)
        .toCompletableFuture()
        .getNow(false);
  }
}
