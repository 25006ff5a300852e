package io.capstan.client.shell.admin.node;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.GetNodeStatusResponse;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class NodeReportTest {
  private final GetNodeStatusResponse.Builder status =
      GetNodeStatusResponse.newBuilder().setReady(true);
  private final CompletionStage<?> space = completedFuture(List.of());
  private final CompletionStage<?> unsupported =
      failedFuture(CapstanException.of(Failure.VERSION_UNSUPPORTED, "no space report"));

  @Test
  void aNodeNamesItsReleaseAndCommit() {
    status.setUpgradeFinished(true).setRelease("4").setCommit("0123456789ab");
    assertEquals(new NodeReport("ready", "4", "0123456789ab"), report(space));
  }

  @Test
  void anUntaggedBuildOfRelease4IsRecognizedByItsCommit() {
    status.setRelease("4-dev").setCommit("a5e6105ba716");
    assertEquals("4", report(space).release());
    status.setCommit("a5e6105ba716-dirty");
    assertEquals("4-dev", report(space).release());
  }

  @Test
  void earlierReleasesAreRecognizedByTheFieldsThatTheySet() {
    assertEquals(new NodeReport("ready", "1", "unknown"), report(unsupported));
    status.setUpgradeFinished(false);
    assertEquals(new NodeReport("ready", "2", "unknown"), report(unsupported));
    assertEquals(new NodeReport("ready", "3", "unknown"), report(space));
  }

  @Test
  void aLostSpaceReportDoesNotHideTheState() {
    status.setUpgradeFinished(true);
    assertEquals(
        new NodeReport("ready", "2-or-3", "unknown"), report(failedFuture(new TimeoutException())));
  }

  @Test
  void theReleaseOfANodeThatIsDownIsUnknown() {
    assertEquals(
        new NodeReport("does not answer", "unknown", "unknown"),
        NodeReport.of(failedFuture(new TimeoutException()), () -> space).join());
  }

  private NodeReport report(CompletionStage<?> spaceReport) {
    return NodeReport.of(completedFuture(status.build()), () -> spaceReport).join();
  }
}
