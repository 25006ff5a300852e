package io.capstan.jepsen.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ServerJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code kv lab upgrade} command, which tests a rolling upgrade and downgrade under load. */
@Command(
    name = "upgrade",
    description =
        "Upgrades a cluster from another release to this one and back, under client load.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:no request failed and no row was lost",
      "1:a request failed, a row was lost, or a balance is wrong",
      "2:invalid command line",
      "5:the cluster is unavailable",
    },
    footer = {
      "%nExamples:",
      "  kv lab upgrade --from capstan-0.1.0/lib",
      "  .ci/scenarios/upgrade ./kv      builds the latest release, then runs this test",
      "%nStarts three local nodes and replaces them one at a time. From release 3 on, clients",
      "of both releases also transfer money across shards, and the test ends with a second",
      "upgrade, which it finishes."
    })
public final class UpgradeCommand implements Callable<Integer> {
  private static final Duration BETWEEN = Duration.ofSeconds(1);
  private static final int FAULTS_SHOWN = 20;
  private static final int FAULTY_EXIT = 1;

  /**
   * The errors with which a cluster that started with release 1 may refuse {@link #touch}: an
   * upgraded node refuses so that it can still be downgraded, and a release 1 node does not know
   * the request.
   */
  private static final Set<Failure> REFUSALS =
      Set.of(Failure.VERSION_UNSUPPORTED, Failure.INVALID_ARGUMENT);

  private static final byte[] KEY = "used-on-the-way".getBytes(UTF_8);

  @Option(
      names = "--from",
      required = true,
      paramLabel = "DIR",
      description = "The directory with the jars of the other release.")
  private @Nullable Path from;

  private final Terminal terminal;

  public UpgradeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, ReflectiveOperationException {
    ServerJvm current = ServerJvm.ofThisProcess();
    ServerJvm earlier = current.withClasses(jars());
    Path directory = Files.createTempDirectory("kv-lab-upgrade-");
    List<String> faults = new ArrayList<>();
    try (MixedVersionCluster cluster = new MixedVersionCluster(directory, earlier, current)) {
      terminal.say("three nodes of the other release are ready");
      cluster.startTraffic(lib());
      cluster.serveFor(BETWEEN);
      replaceAll(cluster, true, faults);
      cluster.runEarlierKv("n1", "put", new String(KEY, UTF_8), "by the earlier client");
      cluster.runEarlierKv("n2", "get", new String(KEY, UTF_8));
      replaceAll(cluster, false, faults);
      cluster.bank().ifPresent(bank -> upgradeAndFinish(cluster, bank, faults));
      faults.addAll(cluster.judge());
      cluster.feed().flatMap(FeedCheck::judge).ifPresent(verdict -> reportFeed(verdict, faults));
      terminal.out().printf("rows written: %d%nfaults: %d%n", cluster.rows(), faults.size());
      cluster.bank().ifPresent(bank -> terminal.out().printf("transfers: %d%n", bank.transfers()));
    }
    faults.stream().limit(FAULTS_SHOWN).forEach(fault -> terminal.say("    " + fault));
    if (!faults.isEmpty()) {
      terminal.say("node files kept in " + directory);
      return FAULTY_EXIT;
    }
    Directories.remove(directory);
    return Exit.OK.code();
  }

  private void upgradeAndFinish(MixedVersionCluster cluster, BankLoad bank, List<String> faults) {
    replaceAll(cluster, true, faults);
    cluster.finishUpgrade();
    terminal.say("the upgrade is finished, after %d transfers".formatted(bank.transfers()));
    bank.startNewCalls();
    cluster.feed().ifPresent(FeedCheck::start);
    cluster.serveFor(BETWEEN.multipliedBy(3));
  }

  private void reportFeed(Verdict verdict, List<String> faults) {
    if (verdict.isValid()) {
      terminal.say("a mirror of the change feed equals a scan, after " + verdict.reason());
    } else {
      faults.add("change feed: " + verdict.reason());
    }
  }

  private Path lib() {
    return from == null ? Path.of("") : from.toAbsolutePath();
  }

  private String jars() throws IOException {
    Path lib = lib();
    if (!Files.isDirectory(lib)) {
      throw CommandFailed.usage(
          lib + " is not a directory", "specify the lib directory of a release");
    }
    try (Stream<Path> files = Files.list(lib)) {
      return files
          .map(Path::toString)
          .filter(name -> name.endsWith(".jar"))
          .sorted()
          .collect(Collectors.joining(File.pathSeparator));
    }
  }

  private void replaceAll(MixedVersionCluster cluster, boolean useCurrent, List<String> faults) {
    for (NodePlan plan : cluster.plans()) {
      cluster.replace(plan, useCurrent);
      cluster.serveFor(BETWEEN);
      readClusterState(cluster.client(), faults);
      touch(cluster, faults);
      cluster.bank().ifPresent(BankLoad::expectRefusals);
      cluster.feed().flatMap(FeedCheck::expectRefusal).ifPresent(faults::add);
      terminal.say(
          "%s runs %s release, after %d rows"
              .formatted(plan.id(), useCurrent ? "this" : "the other", cluster.rows()));
    }
  }

  private static void readClusterState(CapstanClient client, List<String> faults) {
    try {
      var unused = client.admin().latestCluster().toCompletableFuture().join();
    } catch (CompletionException failure) {
      faults.add(
          "cannot read the latest cluster state: " + CapstanException.from(failure).getMessage());
    }
  }

  /**
   * Sends a request that release 1 cannot apply. A cluster that started with release 1 must refuse
   * the request, so that it can be downgraded; any other cluster must serve it throughout.
   */
  private static void touch(MixedVersionCluster cluster, List<String> faults) {
    try {
      var touched = cluster.client().keyspace("strong").touch(KEY, Duration.ofHours(1));
      if (cluster.startedWithRelease1()) {
        faults.add("a row was touched, which release 1 cannot apply: " + touched);
      }
    } catch (CapstanException refusal) {
      if (!cluster.startedWithRelease1() || !REFUSALS.contains(refusal.failure())) {
        faults.add("touch: " + refusal.getMessage());
      }
    }
  }
}
