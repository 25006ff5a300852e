package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.peer.v1.AppliedEntries;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.server.cluster.conversion.ConversionTarget;
import io.capstan.server.cluster.conversion.CopiedRow;
import io.capstan.server.config.Fault;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.v1.Conversion;
import io.capstan.v1.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class ConversionFaultsTest {
  @TempDir Path directory;

  private Substitutes instructed(String instruction) throws IOException {
    Path file = Files.writeString(directory.resolve("step"), instruction);
    return new ConversionFault()
        .inject(new Fault("conversion", file.toString()), Seams.system())
        .orElseThrow()
        .substitutes();
  }

  @Test
  void aHeldStepIsExecutedButCompletesOnlyWhenTheFileChanges() throws IOException {
    List<String> executed = new ArrayList<>();
    ConversionTarget own =
        new ConversionTarget() {
          @Override
          public CompletionStage<?> write(List<CopiedRow> rows) {
            return CompletableFuture.completedFuture(executed.add("write"));
          }

          @Override
          public CompletionStage<?> seal(long versionFloor) {
            return CompletableFuture.completedFuture(executed.add("seal"));
          }
        };
    ConversionTarget target = instructed("hold seal").conversionTarget(own);

    assertTrue(target.write(List.of()).toCompletableFuture().isDone());
    CompletableFuture<?> seal = target.seal(0).toCompletableFuture();

    assertEquals(List.of("write", "seal"), executed);
    assertFalse(seal.isDone());
    assertEquals(List.of("hold seal"), Files.readAllLines(directory.resolve("step.hits")));
    Files.writeString(directory.resolve("step"), "");
    seal.join();
  }

  @Test
  void aLaggingNodeLearnsOnlyOfPausesLate() throws IOException {
    MembershipView view = new MembershipView(instructed("lag")::stateUpdates);
    view.advance(metadata(1, Conversion.State.STATE_COPYING));
    assertEquals(1, view.get().epoch());

    CompletableFuture<Thread> adopter =
        view.reached(2).thenApply(state -> Thread.currentThread()).toCompletableFuture();
    view.advance(metadata(2, Conversion.State.STATE_PAUSED));

    assertNotEquals(Thread.currentThread(), adopter.join());
  }

  private static ClusterMetadata metadata(long epoch, Conversion.State state) {
    ClusterMetadata.Builder metadata = ClusterMetadata.newBuilder().setEpoch(epoch);
    metadata.addKeyspacesBuilder().setName("carts").getConversionBuilder().setState(state);
    return metadata.build();
  }

  @Test
  void theBrokenFreezeSkipsOnlyTheCallsThatConfirmAPause() {
    List<ConversionCall> sent = new ArrayList<>();
    MemberCalls members =
        new MetadataOnlyFreeze()
            .memberCalls((member, call, timeout) -> {
              sent.add(call);
              return new CompletableFuture<>();
            });
    ConversionCall drain = ConversionCall.newBuilder().setDrain(true).build();
    ConversionCall wait =
        ConversionCall.newBuilder().setAwaitApplied(AppliedEntries.getDefaultInstance()).build();

    for (ConversionCall call : List.of(ConversionCall.getDefaultInstance(), drain, wait)) {
      CompletionStage<?> reply = members.call(Node.getDefaultInstance(), call, Duration.ZERO);
      assertEquals(!call.equals(wait), reply.toCompletableFuture().isDone());
    }
    assertEquals(List.of(wait), sent);
  }
}
