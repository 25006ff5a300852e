package io.capstan.server.cluster.recovery.online;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MigrationStep;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.ProposeRequest;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.peer.v1.RecoveryStep.KindCase;
import io.capstan.ring.SliceRanges;
import io.capstan.server.storage.files.IdentityException;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AdvanceCheckpointRequest;
import io.capstan.v1.BackupGrpc;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.ErrorCode;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RecoverShardsRequest;
import io.capstan.v1.RecoveryReport;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import io.capstan.v1.Store;
import io.capstan.v1.TakeCutRequest;
import io.capstan.v1.TransactRequest;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class OnlineRecoveryTest {
  @TempDir Path directory;

  @Test
  void aLaggingSurvivorCompletesProvenTransactionsAndListsPartialOnes() throws IOException {
    try (var cluster = new LossyCluster(directory, 5, "--strong-shards=2")) {
      Shard broken = cluster.shards().get(0);
      Shard intact = cluster.shards().get(1);
      List<String> lost = majorityOfOnly(broken, intact);
      String survivor =
          broken.getReplicasList().stream()
              .filter(id -> !lost.contains(id))
              .findAny()
              .orElseThrow();
      List<String> b = keys(cluster, SliceRanges.of(broken));
      List<String> i = keys(cluster, SliceRanges.of(intact));
      cluster.blocked = command -> command.getTransaction().hasResolve();
      cluster.write("proven", i.get(0), b.get(0));
      cluster.awaitAgreement(0);
      cluster.stop(survivor);
      cluster.blocked = command -> false;
      cluster.write("partial", i.get(1), b.get(1));
      cluster.write("partial", b.get(2), i.get(2));
      assertEquals(
          List.of("proven", "partial"), List.of(cluster.read(b.get(0)), cluster.read(i.get(2))));
      LogVersion lostVersion = version(cluster.get(b.get(2)));
      cluster.blocked = command -> command.getTransaction().hasResolve();
      ByteString session = cluster.write("unknown", b.get(3), i.get(3)).getHeader().getSession();
      assertRefused(cluster, List.of(survivor, lost.get(0)), "is not lost");
      lost.forEach(cluster::stop);
      cluster.blocked = command -> false;
      cluster.start(survivor);
      assertRefused(cluster, lost.subList(0, 1), "name it as lost too");
      assertRefused(cluster, List.of("n9"), "no node 'n9'");

      RecoveryReport report = cluster.recover(lost);

      assertEquals(List.of(0), report.getSummary().getRestartedShardsList());
      assertEquals(List.of("proven", "", "", ""), b.stream().map(cluster::read).toList());
      assertEquals(
          List.of("proven", "partial", "partial", ""), i.stream().map(cluster::read).toList());
      assertEquals(Map.of(i.get(1), true, i.get(2), true, i.get(3), false), outcomes(report));
      cluster.write("new", b.get(2), i.get(3));
      assertTrue(version(cluster.get(b.get(2))).compareTo(lostVersion) > 0);
      assertFalse(
          cluster.get(OperationHeader.newBuilder().setSession(session), b.get(3)).getFound());
      cluster.awaitReplicas(3);
      assertEquals(report, cluster.recover(lost));
      assertStaysDown(cluster, lost.get(0));
    }
  }

  @Test
  void aRecoveryFromTwoOfFiveVotersSurvivesARestartAfterEveryKindOfStep() throws IOException {
    try (var cluster = new LossyCluster(directory, 5, "--replication=5")) {
      List<String> lost = List.of("n3", "n4", "n5");
      cluster.stop("n1");
      cluster.write("only n2 survives with it", "key");
      cluster.awaitAgreement(0);
      lost.forEach(cluster::stop);
      cluster.start("n1");
      for (KindCase kind :
          List.of(
              KindCase.FENCE,
              KindCase.SEAL,
              KindCase.REPLAY,
              KindCase.DISCARD,
              KindCase.RESTART_METADATA,
              KindCase.RESTART)) {
        var run =
            new RecoveryRun(
                cluster.driver((node, step) -> {
                  if (step.getKindCase() == kind
                      && (node.equals("n2") || step.hasRestartMetadata())) {
                    throw new CancellationException();
                  }
                }),
                lost);
        assertThrows(CancellationException.class, run::run, kind::toString);
        cluster.stop("n2");
        cluster.start("n2");
      }
      // Another run overtakes this one.
      var overtaken =
          new RecoveryRun(
              cluster.driver((node, step) -> {
                if (step.hasRestart() && node.equals("n1")) {
                  assertTrue(cluster.recover(lost).getSummary().getRestartedMetadata());
                }
              }),
              lost);
      assertTrue(
          assertThrows(CapstanException.class, overtaken::run)
              .toString()
              .contains("another recovery"));

      assertEquals("only n2 survives with it", cluster.read("key"));
      cluster.awaitReplicas(2);
      assertEquals(1, cluster.view().getRecoveriesCount());
    }
  }

  @ParameterizedTest
  @CsvSource({"CHUNK, 1", "ACTIVATE, 1", "ACTIVATE, 0"})
  void aSplitThatLosesAShardKeepsAllRowsAndCanBeRepeated(MigrationStep.KindCase stuck, int broken)
      throws IOException {
    try (var cluster = new LossyCluster(directory, 5)) {
      String[] rows = {
        cluster.keyIn(SliceRanges.between(0, 128)), cluster.keyIn(SliceRanges.between(128, 256))
      };
      cluster.write("kept", rows);
      cluster.blocked = command -> command.getMigration().getKindCase() == stuck;
      split(cluster);
      Await.until("the split is stuck", () -> cluster.refusals.get() > 0);
      cluster.awaitAgreement(0);
      List<String> lost =
          majorityOfOnly(cluster.shards().get(broken), cluster.shards().get(1 - broken));
      lost.forEach(cluster::stop);

      RecoveryReport report = cluster.recover(lost);

      assertEquals(1, report.getEndedMigrationsCount());
      assertEquals(
          List.of(SliceRanges.ALL), cluster.shards().stream().map(SliceRanges::of).toList());
      assertTrue(
          stuck != MigrationStep.KindCase.CHUNK
              || !report.getSummary().getRestartedShardsList().contains(0));
      cluster.blocked = command -> false;
      cluster.awaitReplicas(3);
      split(cluster);
      Await.untilPollingSlowly(
          "the split has finished", () -> cluster.view().getMigrationsCount() == 0);
      assertEquals(List.of("kept", "kept"), Stream.of(rows).map(cluster::read).toList());
    }
  }

  @Test
  void aShardWithoutASurvivingReplicaIsNamedAndContinuesEmpty() throws IOException {
    try (var cluster = new LossyCluster(directory, 2, "--replication=1", "--strong-shards=2")) {
      Shard gone =
          cluster.shards().stream()
              .filter(shard -> shard.getReplicas(0).equals("n1"))
              .findAny()
              .orElseThrow();
      String key = cluster.keyIn(SliceRanges.of(gone));
      cluster.write("lost", key);
      cluster.stop("n1"); // also the only replica of the metadata

      assertEquals(
          List.of(gone.getId()), cluster.recover(List.of("n1")).getSummary().getLostShardsList());

      assertEquals("", cluster.read(key));
      cluster.write("new", key);
      cluster.awaitReplicas(1);
    }
  }

  @Test
  void unrelatedChangesOfTheMetadataDoNotRestartThePlanning() throws IOException {
    try (var cluster = new LossyCluster(directory, 3, "--replication=1", "--strong-shards=8")) {
      cluster.stop("n3");
      var inspections = new AtomicInteger();
      RecoveryEnvironment driver =
          cluster.driver((node, step) -> {
            if (step.hasInspect() && node.equals("n1")) {
              assertTrue(inspections.incrementAndGet() < 5, "the plan never commits");
              var create =
                  CreateKeyspaceRequest.newBuilder()
                      .setName("new" + inspections)
                      .setMode(Mode.MODE_STRONG);
              LossyCluster.retry(() -> cluster.admin(node).createKeyspace(create.build()));
            }
          });

      RecoveryReport report = new RecoveryRun(driver, List.of("n3")).run();

      assertTrue(report.getSummary().getRestartedShardsCount() > 0);
      assertFalse(report.getSummary().getRestartedMetadata());
      assertTrue(driver.view().get().hasKeyspace("new1"));
    }
  }

  @Test
  void aDiskThatRejoinsDuringARunIsNotDeclaredLost() throws IOException {
    try (var cluster = new LossyCluster(directory, 3)) {
      cluster.stop("n3");
      RecoveryEnvironment driver = cluster.driver((node, step) -> {});
      Node replaced =
          driver.view().get().node("n3").orElseThrow().toBuilder()
              .setIncarnation("0123456789abcdef")
              .build();
      var rejoin = MetadataCommand.newBuilder();
      rejoin.getRejoinNodeBuilder().setOptedIn(true).setNode(replaced);
      RecoveryEnvironment racing =
          cluster.driver((node, step) -> {
            if (step.hasFence() && node.equals("n2")) {
              Await.untilPollingSlowly(
                  "n3 has rejoined",
                  () ->
                      Await.result(
                          driver
                              .metadata()
                              .propose(rejoin.build())
                              .handle((done, failure) -> failure == null)));
            }
          });

      var refusal =
          assertThrows(CapstanException.class, new RecoveryRun(racing, List.of("n3"))::run);

      assertTrue(refusal.toString().contains("another disk"), refusal::toString);
      assertEquals(0, cluster.view().getRecoveriesCount());
    }
  }

  @Test
  void aRowSkipsTheVersionOfASumWhoseCommitWasLost() throws IOException {
    try (var cluster = new LossyCluster(directory, 2, "--replication=1", "--strong-shards=2")) {
      Shard primary = cluster.shards().get(0);
      String order = cluster.keyIn(SliceRanges.of(primary));
      String stock = cluster.keyIn(SliceRanges.of(cluster.shards().get(1)));
      cluster.write("5", stock, order);
      assertEquals("5", cluster.read(order));
      cluster.blocked = command -> command.getTransaction().getResolve() != 0;
      var buy =
          TransactRequest.newBuilder()
              .setHeader(OperationHeader.newBuilder().setKeyspace("strong"));
      var read = buy.clone();
      buy.getTransactBuilder()
          .addStepsBuilder()
          .getPutBuilder()
          .setKey(ByteString.copyFromUtf8(order));
      buy.getTransactBuilder()
          .addStepsBuilder()
          .getBoundedIncrementBuilder()
          .getIncrementBuilder()
          .setKey(ByteString.copyFromUtf8(stock))
          .setDelta(-1);
      read.getTransactBuilder()
          .addStepsBuilder()
          .getGetBuilder()
          .setKey(ByteString.copyFromUtf8(stock));
      LossyCluster.retry(() -> cluster.data().transact(buy.build()));
      GetResult seen =
          LossyCluster.retry(() -> cluster.data().transact(read.build()))
              .getResult()
              .getResults(0)
              .getRow();
      cluster.stop(primary.getReplicas(0));

      assertTrue(cluster.recover(primary.getReplicasList()).getInDoubtCount() > 0);

      assertEquals("5", cluster.read(stock));
      assertTrue(version(cluster.get(stock)).compareTo(version(seen)) > 0);
    }
  }

  @Test
  void malformedRequestsChangeNothingAndAFencedDiskCannotPropose() throws IOException {
    try (var cluster = new LossyCluster(directory, 3)) {
      var peer = PeerGrpc.newBlockingStub(cluster.channel("n1"));
      var survey =
          RecoveryStep.newBuilder()
              .setClusterId(TestNode.CLUSTER)
              .setSurvey(RecoveryStep.Names.getDefaultInstance())
              .build();
      for (long ballot : List.of(0L, 1L, -1L, (long) Integer.MAX_VALUE, Long.MAX_VALUE)) {
        for (var kind : RecoveryStep.getDescriptor().getRealOneofs().get(0).getFields()) {
          var step =
              survey.toBuilder().setBallot(ballot).setField(kind, survey.getField(kind)).build();
          if (!step.hasSurvey()) {
            assertThrows(StatusRuntimeException.class, () -> peer.recover(step), step::toString);
          }
        }
      }
      assertRefused(cluster, List.of(), "stop one of them");
      assertRefused(cluster, List.of(""), "no node");
      assertEquals(0, peer.recover(survey).getFence().getBallot());

      cluster.stop("n3");
      String disk = cluster.recover(List.of("n3")).getSummary().getLostDisks(0);
      var proposal =
          ProposeRequest.newBuilder()
              .setClusterId(TestNode.CLUSTER)
              .setPeerId(disk)
              .setCommand(MetadataCommand.newBuilder().setFinishRecovery(1).build().toByteString())
              .build();
      assertFails("declared lost", () -> peer.propose(proposal));
    }
  }

  @Test
  void aCorruptSurvivorCanBeNamedAsLost() throws IOException {
    try (var cluster = new LossyCluster(directory, 5, "--replication=5")) {
      cluster.write("kept", "key");
      cluster.awaitAgreement(0);
      List<String> lost = List.of("n3", "n4", "n5");
      lost.forEach(cluster::stop);
      Await.until("n2 has corrupt logs", () -> tryCorruptLogs(cluster.node("n2").directory));

      assertFails("stop it and name it as lost too", () -> cluster.recover(lost));

      cluster.stop("n2");
      cluster.recover(List.of("n2", "n3", "n4", "n5"));
      assertEquals("kept", cluster.read("key"));
    }
  }

  /** Returns false if the running node has renamed or deleted a file meanwhile. */
  private static boolean tryCorruptLogs(Path node) {
    try (Stream<Path> files = Files.walk(node)) {
      for (Path segment :
          files.filter(file -> file.toFile().getName().startsWith("log_")).toList()) {
        Files.writeString(segment, "no segment header", StandardOpenOption.WRITE);
      }
      return true;
    } catch (NoSuchFileException vanished) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (UncheckedIOException e) {
      if (e.getCause() instanceof NoSuchFileException) {
        return false;
      }
      throw e;
    }
  }

  @Test
  void aRebuildingSurvivorIsNamedAndContinuesOnceItsLossIsAccepted() throws IOException {
    try (var cluster = new LossyCluster(directory, 3)) {
      List.copyOf(cluster.running).forEach(cluster::stop);
      Files.writeString(
          cluster.node("n1").directory.resolve("eventual.lost"), "0badd15c\na test\n");
      cluster.start("n1");

      assertEquals(List.of("n1"), cluster.recover(List.of("n2", "n3")).getRebuildingNodesList());

      cluster.stop("n1");
      cluster.start("n1", "--eventual-accept-loss=0badd15c");
      cluster.node("n1").awaitReady();
      cluster.awaitReplicas(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void watchesHeldSnapshotsAndBackupsDoNotSpanARecovery(boolean leaderSurvives) throws IOException {
    try (var cluster = new LossyCluster(directory, 3)) {
      var create = CreateKeyspaceRequest.newBuilder().setName("history").setMode(Mode.MODE_STRONG);
      create.getHistoryBuilder().setRevisions(1000);
      LossyCluster.retry(() -> cluster.admin("n1").createKeyspace(create.build()));
      cluster.write("old", "key");
      cluster.awaitAgreement(0);
      String leader =
          cluster
              .admin("n1")
              .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
              .getShards(0)
              .getLeader();
      String survivor =
          cluster.running.stream()
              .filter(id -> id.equals(leader) == leaderSurvives)
              .findFirst()
              .orElseThrow();
      var read =
          TransactRequest.newBuilder()
              .setHeader(OperationHeader.newBuilder().setKeyspace("strong"));
      read.getTransactBuilder()
          .setHoldMillis(600_000)
          .addStepsBuilder()
          .getGetBuilder()
          .setKey(ByteString.copyFromUtf8("key"));
      ByteString snapshot =
          LossyCluster.retry(() -> cluster.data().transact(read.build())).getResult().getSnapshot();
      var watch = ReadChanges.newBuilder();
      Await.untilPollingSlowly(
          "the watch starts",
          () -> watch.mergeFrom(resumption(changes(cluster, leader, watch))).hasFrom());
      var backup = BackupGrpc.newBlockingStub(cluster.channel(survivor));
      var begin =
          BeginCheckpointRequest.newBuilder()
              .setStore(Store.STORE_STRONG)
              .addShards(0)
              .setAdvances(true)
              .setEpoch(cluster.view().getEpoch());
      // A checkpoint omits a replica that is still opening.
      Await.untilPollingSlowly(
          "the survivor has applied entries",
          () ->
              cluster
                  .admin(survivor)
                  .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
                  .getShardsList()
                  .stream()
                  .anyMatch(shard -> shard.getShard() == 0 && shard.getAppliedIndex() > 0));
      var begun = LossyCluster.retry(() -> backup.beginCheckpoint(begin.build()));
      assertEquals(List.of(0), begun.getShardsList());
      long checkpoint = begun.getCheckpoint();
      List<String> lost = cluster.running.stream().filter(id -> !id.equals(survivor)).toList();
      lost.forEach(cluster::stop);

      cluster.recover(lost);
      cluster.write("new", "key");

      var cut = LossyCluster.retry(() -> backup.takeCut(TakeCutRequest.getDefaultInstance()));
      assertFails(
          "start a new",
          () ->
              backup.advanceCheckpoint(
                  AdvanceCheckpointRequest.newBuilder()
                      .setCheckpoint(checkpoint)
                      .addAllShards(cut.getShardsList())
                      .build()));
      assertEquals(
          ErrorCode.ERROR_CODE_REVISION_COMPACTED,
          changes(cluster, survivor, watch).getError().getCode());
      read.getTransactBuilder().clearHoldMillis().setSnapshot(snapshot);
      assertFails("start the read again", () -> cluster.data().transact(read.build()));
    }
  }

  private static ReadChanges resumption(Outcome page) {
    return page.hasReadChanges()
        ? ReadChanges.newBuilder().setFrom(page.getReadChanges().getNext()).build()
        : ReadChanges.getDefaultInstance();
  }

  private static Outcome changes(LossyCluster cluster, String node, ReadChanges.Builder watch) {
    var frame = RequestFrame.newBuilder().setFormat(1);
    frame
        .addItemsBuilder()
        .setId(1)
        .setHeader(OperationHeader.newBuilder().setKeyspace("history"))
        .getOperationBuilder()
        .setReadChanges(watch);
    var call =
        KeyValueGrpc.newBlockingV2Stub(cluster.channel(node))
            .withDeadlineAfter(Await.LONGEST)
            .pipeline();
    try {
      call.write(frame.build());
      var response = call.read();
      while (response.getItemsCount() == 0) {
        response = call.read();
      }
      return response.getItems(0).getOutcome();
    } catch (InterruptedException | StatusException e) {
      throw new IllegalStateException(e);
    } finally {
      call.cancel("done", null);
    }
  }

  private static void assertFails(String reason, Executable call) {
    var failure = assertThrows(StatusRuntimeException.class, call);
    assertTrue(failure.toString().contains(reason), failure::toString);
  }

  /** Checks that a lost node refuses to start, and remembers that without any survivor. */
  private static void assertStaysDown(LossyCluster cluster, String lost) {
    for (int start = 0; start < 2; start++) {
      assertTrue(
          assertThrows(IdentityException.class, () -> cluster.start(lost))
              .toString()
              .contains("declared lost"));
      cluster.stop(lost);
      List.copyOf(cluster.running).forEach(cluster::stop);
    }
  }

  private static void assertRefused(LossyCluster cluster, List<String> lost, String reason) {
    var request = RecoverShardsRequest.newBuilder().addAllLost(lost).build();
    assertFails(reason, () -> cluster.admin(cluster.running.first()).recoverShards(request));
  }

  private static void split(LossyCluster cluster) {
    var request =
        ChangeShardsRequest.newBuilder().setSplit(ChangeShardsRequest.Split.getDefaultInstance());
    LossyCluster.retry(() -> cluster.admin(cluster.running.first()).changeShards(request.build()));
  }

  private static List<String> majorityOfOnly(Shard broken, Shard intact) {
    return broken.getReplicasList().stream()
        .sorted(Comparator.comparing(intact.getReplicasList()::contains))
        .limit(2)
        .toList();
  }

  private static List<String> keys(LossyCluster cluster, SliceRange slices) {
    return Stream.generate(() -> cluster.keyIn(slices)).limit(4).toList();
  }

  /** Returns whether each listed key's transaction is known to have committed. */
  private static Map<String, Boolean> outcomes(RecoveryReport report) {
    Map<String, Boolean> outcomes = new HashMap<>();
    report
        .getInDoubtList()
        .forEach(doubt ->
            doubt
                .getKeysList()
                .forEach(key -> outcomes.put(key.getKey().toStringUtf8(), doubt.getCommitted())));
    return outcomes;
  }

  private static LogVersion version(GetResult row) {
    return (LogVersion) Version.parse(row.getVersion().toByteArray());
  }
}
