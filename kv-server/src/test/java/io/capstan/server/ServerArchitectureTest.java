package io.capstan.server;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import io.capstan.server.node.config.Help;
import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The allowed dependencies between the packages of the server. */
class ServerArchitectureTest {
  private static final String SERVER = "io.capstan.server";

  /** Classes, and members of classes, that only kv-proto's runtime package may touch. */
  private static final Set<String> MACHINE =
      Set.of(
          "java.lang.System.nanoTime",
          "java.lang.System.currentTimeMillis",
          "java.time.Instant.now",
          "java.time.InstantSource.system",
          "java.time.Clock.systemUTC",
          "java.lang.Thread.<init>",
          "java.lang.Thread.sleep",
          "java.lang.Math.random",
          "java.util.UUID.randomUUID",
          "java.util.Random",
          "java.util.SplittableRandom",
          "java.util.Timer",
          "java.util.concurrent.Executors",
          "java.util.concurrent.ForkJoinPool",
          "java.util.concurrent.ThreadLocalRandom",
          "java.security.SecureRandom");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages(SERVER);

  @Test
  void onlyReplicationRatisKnowsRatis() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SERVER + ".strong.raft..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.ratis..")
        .check(CLASSES);
  }

  @Test
  void onlyStorageKnowsRocksDb() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SERVER + ".storage.rocksdb")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.rocksdb..")
        .check(CLASSES);
  }

  @Test
  void onlyTracingKnowsOpenTelemetry() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SERVER + ".observability.tracing")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.opentelemetry..")
        .check(CLASSES);
  }

  @Test
  void theCoreKnowsOnlyPureThings() {
    classes()
        .that()
        .resideInAnyPackage(
            SERVER + ".core",
            SERVER + ".core.history",
            SERVER + ".core.migration",
            SERVER + ".core.transaction")
        .should()
        .onlyDependOnClassesThat(
            resideInAnyPackage(
                    SERVER + ".core",
                    SERVER + ".core.history",
                    SERVER + ".core.migration",
                    SERVER + ".core.transaction",
                    "io.capstan.error",
                    "io.capstan.limits",
                    "io.capstan.ring",
                    "io.capstan.session",
                    "io.capstan.version",
                    "io.capstan.v1",
                    "io.capstan.log.v1",
                    "com.google.protobuf",
                    "org.jspecify.annotations",
                    "java.lang",
                    "java.lang.annotation",
                    "java.lang.invoke",
                    "java.lang.runtime",
                    "java.nio",
                    "java.nio.charset",
                    "java.util",
                    "java.util.function",
                    "java.util.stream",
                    "java.util.zip")
                .or(equivalentTo(IOException.class)))
        .check(CLASSES);
  }

  @Test
  void theStorageKnowsOnlyTheCore() {
    check(SERVER + ".storage", SERVER + ".core");
    check(SERVER + ".storage.rocksdb", SERVER + ".storage");
    check(SERVER + ".storage.cache", SERVER + ".storage");
  }

  @Test
  void theApiHandsOverAndDoesNotReachBehindTheCoordinatorAndTheMembership() {
    check(
        SERVER + ".frontend.grpc",
        SERVER + ".transport.budget",
        SERVER + ".node.config",
        SERVER + ".coordinator",
        SERVER + ".coordinator.admission",
        SERVER + ".coordinator.gateway",
        SERVER + ".coordinator.request",
        SERVER + ".coordinator.strong",
        SERVER + ".cluster.metadata",
        SERVER + ".observability.metrics",
        SERVER + ".security",
        SERVER + ".cluster.resharding");
  }

  @Test
  void theCoordinatorKnowsNeitherTheApiNorTheTransport() {
    for (String part :
        Set.of("", ".admission", ".crdt", ".eventual", ".request", ".strong", ".transaction")) {
      checkNot(SERVER + ".coordinator" + part, SERVER + ".frontend.grpc..", SERVER + ".transport");
    }
  }

  @Test
  void theMembershipKnowsNeitherTheApiNorTheCoordinatorNorRaft() {
    checkNot(
        SERVER + ".cluster.metadata",
        SERVER + ".frontend.grpc..",
        SERVER + ".coordinator..",
        SERVER + ".strong.raft..",
        SERVER + ".strong.request..");
  }

  @Test
  void replicationKnowsNothingOfWhoUsesIt() {
    noClasses()
        .that()
        .resideInAnyPackage(
            SERVER + ".strong..",
            SERVER + ".eventual..",
            SERVER + ".cluster.clock",
            SERVER + ".node.scheduling")
        .and()
        .resideOutsideOfPackages(
            SERVER + ".strong.shard", SERVER + ".strong.migration", SERVER + ".eventual.slice")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            SERVER + ".frontend.grpc..",
            SERVER + ".coordinator..",
            SERVER + ".cluster.metadata..",
            SERVER + ".transport",
            SERVER + ".node.config..",
            SERVER + ".strong.shard..",
            SERVER + ".eventual.slice..",
            SERVER + ".cluster.placement..",
            SERVER + ".cluster.recovery..")
        .check(CLASSES);
  }

  @Test
  void raftAndQuorumReplicationAreIndependent() {
    checkNot(SERVER + ".strong.raft..", SERVER + ".eventual..");
    checkNot(SERVER + ".strong.request..", SERVER + ".eventual..");
    checkNot(
        SERVER + ".eventual.[quorum|antientropy|crdt|feed|hints|merkle|purge|remote|replica]",
        SERVER + ".strong.raft..",
        SERVER + ".strong.request..");
  }

  @Test
  void strongAndEventualKeyspacesAreIndependent() {
    checkNot(SERVER + ".strong.shard..", SERVER + ".eventual.slice..", SERVER + ".eventual..");
    checkNot(SERVER + ".eventual.slice..", SERVER + ".strong.shard..");
  }

  @Test
  void servingRequestsDoesNotDependOnRebalancingOrRecovery() {
    for (String user :
        Set.of(".frontend.grpc..", ".coordinator..", ".strong.shard..", ".eventual.slice..")) {
      checkNot(SERVER + user, SERVER + ".cluster.placement..", SERVER + ".cluster.recovery..");
    }
  }

  @Test
  void packagesDoNotKnowEachOtherInCircles() {
    slices().matching(SERVER + ".(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void nobodyKnowsTheRootWhichWires() {
    noClasses()
        .that()
        .resideInAPackage(SERVER + ".*..")
        .and()
        .resideOutsideOfPackage(SERVER + ".node")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(SERVER, SERVER + ".node")
        .check(CLASSES);
  }

  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    noClasses()
        .should()
        // Unlike callMethod, this sees method references too.
        .accessTargetWhere(
            describe(
                "reads a clock, makes a thread, sleeps or draws a random number",
                access ->
                    MACHINE.contains(access.getTargetOwner().getName())
                        || MACHINE.contains(
                            access.getTargetOwner().getName() + "." + access.getName())))
        .check(CLASSES);
  }

  @Test
  void onlyTheLoggingKnowsOtherKindsOfIt() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SERVER + ".observability.logging")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.util.logging..", "org.apache.logging..", "org.apache.commons..")
        .check(CLASSES);
  }

  @Test
  void onlyTheCommandLineWritesToTheConsole() {
    noClasses()
        .that()
        .doNotBelongToAnyOf(Main.class, Help.class)
        .should()
        .accessFieldWhere(
            describe(
                "is a console stream",
                field -> field.getTargetOwner().isEquivalentTo(System.class)))
        .check(CLASSES);
  }

  /** Of the server's own packages, {@code user} may know itself and these. */
  private static void check(String user, String... known) {
    ArchRule rule =
        noClasses()
            .that()
            .resideInAPackage(user)
            .should()
            .dependOnClassesThat(
                describe(
                    "are of the server, but neither in " + user + " nor in " + Set.of(known),
                    other ->
                        other.getPackageName().startsWith(SERVER)
                            && !other.getPackageName().equals(user)
                            && !Set.of(known).contains(other.getPackageName())));
    rule.check(CLASSES);
  }

  private static void checkNot(String user, String... unknown) {
    noClasses()
        .that()
        .resideInAPackage(user)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(unknown)
        .check(CLASSES);
  }
}
