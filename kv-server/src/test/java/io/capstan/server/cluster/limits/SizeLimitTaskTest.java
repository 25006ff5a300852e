package io.capstan.server.cluster.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.ring.SliceRanges;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The task and the metadata's transitions together, with scripted reports of the keyspace. */
class SizeLimitTaskTest {
  private ClusterMetadata metadata = OneNode.formed("n1", "n2", "n3");
  private final Set<String> stopped = new HashSet<>();
  private boolean leads = true;
  private long nanos;
  private long bytes;
  private BiConsumer<String, KeyspaceSpace.Builder> script = (node, space) -> {};
  private int requests;
  private int proposals;
  private Runnable beforeCommit = () -> {};
  private SizeLimitTask task = newTask();

  @Test
  void theFlagIsSetAboveTheLimitAndClearedBelowNineTenths() {
    limit(1000);
    assertEquals(
        List.of(false, false, true, true, true, false, false),
        LongStream.of(0, 1000, 1001, 5000, 900, 899, 1000).mapToObj(this::measure).toList());
    assertEquals(2, proposals, "only changes are logged");
  }

  @Test
  void nothingIsSentWithoutALimitByAFollowerOrBeforeThePauseEnds() {
    assertFalse(measure(5000));
    limit(1000);
    leads = false;
    assertFalse(measure(5000));
    assertEquals(0, requests);
    leads = true;
    assertTrue(measure(5000));
    task.run();
    assertEquals(3, requests);
  }

  @Test
  void aStoppedNodeChangesNothingAndAnUnknownSizeKeepsTheFlag() {
    limit(1000);
    stopped.add("n2");
    assertFalse(measure(950));
    assertTrue(measure(1001));
    stopped.addAll(List.of("n1", "n3"));
    assertTrue(measure(0));
    stopped.remove("n3");
    assertFalse(measure(0));
  }

  @Test
  void anInconclusiveSampleClearsTheFlagByItsUpperBoundButNeverSetsIt() {
    limit(1000);
    assertTrue(measure(5000));
    script = (node, space) -> space.getSizesBuilder(0).clearBytes().setBytesMax(bytes);
    assertTrue(measure(950));
    assertFalse(measure(100));
    assertFalse(measure(5000));
  }

  @Test
  void anOutdatedFigureCountsOnlyIfItIsFromAfterTheFlagChanged() {
    limit(1000);
    assertTrue(measure(5000));
    assertFalse(measure(0));
    script = (node, space) -> space.setSizesAgeMillis(3000);
    assertFalse(measure(5000));
    assertFalse(measure(5000));
    assertTrue(measure(5000));
  }

  @Test
  void oneReplicaThatIsBehindCannotSetTheFlagEvenAfterASplit() {
    limit(1000);
    stopped.add("n2");
    script = (node, space) -> space.getSizesBuilder(0).setBytes(node.equals("n1") ? 5000 : 10);
    assertFalse(measure(0));
    script =
        script.andThen((node, space) -> {
          if (node.equals("n3")) {
            space.getSizesBuilder(0).setSlices(SliceRanges.between(0, 128));
            space.addSizesBuilder().setSlices(SliceRanges.between(128, 256)).setBytes(10);
          }
        });
    assertFalse(measure(0));
  }

  @Test
  void aNewLeaderContinuesFromTheStoredFlag() {
    limit(1000);
    assertTrue(measure(1001));
    task = newTask();
    assertTrue(measure(950));
    assertFalse(measure(10));
  }

  @Test
  void raisingOrRemovingTheLimitClearsTheFlagButOtherAlterationsDoNot() {
    limit(1000);
    assertTrue(measure(5000));
    limit(1000);
    limit(999);
    MetadataCommand.Builder rate = MetadataCommand.newBuilder();
    rate.getAlterKeyspaceBuilder().setName("strong").setMaxRate(5);
    apply(rate.build());
    assertTrue(keyspace().getOverLimit());
    limit(1000);
    assertFalse(keyspace().getOverLimit());
    assertTrue(measure(5000));
    limit(0);
    assertFalse(keyspace().getOverLimit());
  }

  @Test
  void aVerdictDoesNotApplyToAnotherLimit() {
    limit(1000);
    beforeCommit = () -> limit(9000);
    assertFalse(measure(5000));
    assertEquals(1, proposals);
  }

  @Test
  void aVerdictDoesNotApplyToAnotherIncarnation() {
    limit(1000);
    beforeCommit =
        () -> {
          MetadataCommand.Builder command = MetadataCommand.newBuilder();
          command.getDropKeyspaceBuilder().setName("strong");
          apply(command.build());
          command.getCreateKeyspaceBuilder().setName("strong").setMode(Mode.MODE_STRONG);
          apply(command.build());
          limit(1000);
        };
    assertFalse(measure(5000));
    assertEquals(1, proposals);
  }

  @Test
  void aFailedCommitIsRepeated() {
    limit(1000);
    beforeCommit =
        () -> {
          throw new IllegalStateException("no leader");
        };
    assertFalse(measure(5000));
    beforeCommit = () -> {};
    assertTrue(measure(5000));
  }

  @Test
  void onlyTheLeaderReportsThePercentage() {
    Metrics metrics = new Metrics();
    task.watch(metrics);
    limit(1000);
    assertTrue(measure(1205));
    String flag = "capstan_keyspace_over_limit_boolean{keyspace=\"strong\"} 1.0";
    assertEquals(
        List.of("capstan_keyspace_limit_used_percent{keyspace=\"strong\"} 120.0", flag),
        gauges(metrics));
    leads = false;
    task.run();
    assertEquals(List.of(flag), gauges(metrics));
  }

  private static List<String> gauges(Metrics metrics) {
    return metrics.scrape().lines().filter(line -> line.startsWith("capstan_keyspace_")).toList();
  }

  private SizeLimitTask newTask() {
    return new SizeLimitTask(
        () -> new ClusterState(metadata),
        () -> leads,
        (node, request) -> status(node),
        command -> {
          proposals++;
          beforeCommit.run();
          return CompletableFuture.completedFuture(apply(command));
        },
        () -> nanos);
  }

  private CompletionStage<GetNodeStatusResponse> status(String node) {
    requests++;
    GetNodeStatusResponse.Builder status = GetNodeStatusResponse.newBuilder();
    status
        .getSpaceBuilder()
        .addKeyspacesBuilder()
        .setKeyspace("strong")
        .setIncarnation(keyspace().getIncarnation())
        .addSizesBuilder()
        .setSlices(SliceRanges.ALL)
        .setBytes(bytes);
    script.accept(node, status.getSpaceBuilder().getKeyspacesBuilder(0));
    return stopped.contains(node)
        ? CompletableFuture.failedFuture(new IOException("connection refused"))
        : CompletableFuture.completedFuture(status.build());
  }

  /** Runs a round in which the keyspace has a size, and returns its flag. */
  private boolean measure(long size) {
    bytes = size;
    nanos += SizeLimitTask.PAUSE.toNanos();
    task.run();
    return keyspace().getOverLimit();
  }

  private Keyspace keyspace() {
    return new ClusterState(metadata).keyspace("strong", 0);
  }

  private void limit(long maxBytes) {
    MetadataCommand.Builder alter = MetadataCommand.newBuilder();
    alter.getAlterKeyspaceBuilder().setName("strong").setMaxBytes(maxBytes);
    apply(alter.build());
  }

  private MetadataResult apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(metadata, command);
    metadata = result.getMetadata();
    return result;
  }
}
