package io.capstan.etcd.store;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.Response;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The writes for which a serializable read waits. */
class AcknowledgedWritesTest {
  private static final Response SUCCESS =
      new Response(OutcomeHeader.getDefaultInstance(), Outcome.getDefaultInstance());

  private final AcknowledgedWrites writes = new AcknowledgedWrites();
  private final List<String> awaited = new ArrayList<>();

  @Test
  void aReadWaitsForTheLatestWriteEvenIfResponsesWereReordered() {
    writes.add(1, 6, ByteString.copyFromUtf8("sixth"));
    writes.add(1, 5, ByteString.copyFromUtf8("fifth"));
    CompletableFuture<Response> replica = new CompletableFuture<>();
    assertFalse(read(replica));
    writes.add(2, 2, ByteString.copyFromUtf8("recreated"));
    replica.complete(SUCCESS);

    assertTrue(read(replica));
    assertTrue(read(replica));
    assertEquals(List.of("sixth", "recreated"), awaited);
  }

  @Test
  void anIsolatedReplicaIsAwaitedOnce() {
    writes.add(1, 2, ByteString.copyFromUtf8("put"));
    for (Failure failure :
        List.of(Failure.PERMISSION_DENIED, Failure.NOT_CAUGHT_UP, Failure.NOT_CAUGHT_UP)) {
      assertTrue(read(completedFuture(Response.refused(CapstanException.of(failure, "").error()))));
    }
    assertEquals(List.of("put", "put"), awaited);
  }

  /** Returns true if the read may proceed. */
  private boolean read(CompletableFuture<Response> replica) {
    return writes
        .applied(
            token -> {
              awaited.add(token.toStringUtf8());
              return replica;
            })
        .toCompletableFuture()
        .isDone();
  }
}
