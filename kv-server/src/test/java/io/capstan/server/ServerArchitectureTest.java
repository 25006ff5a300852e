package io.capstan.server;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchCondition;
import io.capstan.protocol.DecimalNumber;
import io.capstan.server.config.Help;
import io.capstan.server.core.transaction.RangeDigest;
import io.capstan.testing.ModuleRules;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The allowed dependencies between the parts of the server. Package names are relative to {@code
 * io.capstan.server}, and include their subpackages.
 */
class ServerArchitectureTest extends ModuleRules {
  private static final String ROOT = "io.capstan.server";

  /** The operations on this node's replicas, without the routing to other nodes. */
  private static final DescribedPredicate<JavaClass> LOCAL_COORDINATOR =
      in("coordinator").and(not(in("coordinator.gateway", "coordinator.transaction")));

  /** The connections between nodes. Every port uses the memory budgets. */
  private static final DescribedPredicate<JavaClass> CONNECTIONS =
      in("transport").and(not(in("transport.budget")));

  /** The packages that connect the replication protocols to a cluster. */
  private static final DescribedPredicate<JavaClass> SHARDS_AND_SLICES =
      in("strong.shard", "strong.migration", "eventual.slice");

  private static final DescribedPredicate<JavaClass> REPLICATION =
      in("strong", "eventual", "clock", "log", "scheduling").and(not(SHARDS_AND_SLICES));

  @Test
  void everyClassBelongsToAKnownPart() {
    classes()
        .that()
        .resideOutsideOfPackage(ROOT)
        .should(
            ArchCondition.from(
                in(
                    "bulk",
                    "clock",
                    "cluster",
                    "config",
                    "log",
                    "metadata",
                    "scheduling",
                    "coordinator",
                    "core",
                    "eventual",
                    "frontend",
                    "node",
                    "observability",
                    "security",
                    "storage",
                    "strong",
                    "transport")))
        .check(module);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("io.capstan.(**)").should().beFreeOfCycles().check(module);
  }

  @Test
  void noComponentDependsOnTheWiring() {
    var wiring = resideInAnyPackage(ROOT).or(in("node"));
    forbid(not(wiring), wiring);
  }

  @Test
  void eachLibraryIsConfinedToItsAdapter() {
    forbid(not(in("strong.raft")), resideInAnyPackage("org.apache.ratis.."));
    forbid(not(in("storage.rocksdb")), resideInAnyPackage("org.rocksdb.."));
    forbid(not(in("observability.tracing")), resideInAnyPackage("io.opentelemetry.."));
    forbid(
        not(in("observability.logging")),
        resideInAnyPackage("java.util.logging..", "org.apache.logging..", "org.apache.commons.."));
  }

  @Test
  void theCoreIsPure() {
    var pure =
        resideInAnyPackage(
                ROOT + ".core..",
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
            .or(type(DecimalNumber.class))
            .or(type(IOException.class)); // Protocol Buffers declares it for byte arrays too.
    var arithmetic =
        resideInAnyPackage("java.math").or(type(MessageDigest.class)).or(type(Sha256.class));
    var hashing = in("core.crdt").or(type(RangeDigest.class));
    forbid(in("core").and(not(hashing)), not(pure));
    forbid(hashing, not(pure.or(arithmetic)));
  }

  @Test
  void theStrongStateMachineIsIndependentOfTheEventualOne() {
    var eventual = in("core.quorum", "core.crdt");
    forbid(in("core").and(not(eventual)), eventual);
  }

  @Test
  void storageDependsOnlyOnTheCore() {
    allowOnly(in("storage").and(not(in("storage.files"))), resideInAnyPackage(ROOT + ".core"));
    allowOnly(in("storage.files"), resideInAnyPackage(ROOT + ".core"));
  }

  @Test
  void theGrpcServicesDoNotBypassTheCoordinatorOrTheMetadata() {
    allowOnly(
        in("frontend.grpc"),
        LOCAL_COORDINATOR.or(
            in(
                "coordinator.gateway",
                "metadata",
                "cluster.admin",
                "cluster.resharding",
                "config",
                "scheduling",
                "observability.metrics",
                "security",
                "transport.budget")));
  }

  @Test
  void noFrontEndAccessesReplicasOrStorage() {
    forbid(in("frontend"), in("strong", "eventual", "storage"));
  }

  @Test
  void theCoordinatorIsIndependentOfFrontEndsAndConnections() {
    forbid(in("coordinator"), in("frontend"));
    forbid(in("coordinator").and(not(in("coordinator.gateway"))), CONNECTIONS);
  }

  @Test
  void theMetadataIsIndependentOfRequestsAndRaft() {
    forbid(in("metadata"), in("frontend", "coordinator", "strong.raft", "strong.request"));
  }

  @Test
  void replicationIsIndependentOfItsUsers() {
    forbid(
        REPLICATION, in("frontend", "coordinator", "config").or(SHARDS_AND_SLICES).or(CONNECTIONS));
    forbid(REPLICATION, in("cluster", "metadata"));
  }

  @Test
  void strongAndEventualKeyspacesAreIndependent() {
    forbid(in("strong"), in("eventual"));
    forbid(in("eventual"), in("strong.shard", "strong.migration", "strong.request"));
    // Slices read their decisions from the metadata's Raft group.
    forbid(in("eventual").and(not(in("eventual.slice"))), in("strong.raft"));
  }

  @Test
  void servingRequestsDoesNotDependOnPlacementOrRecovery() {
    forbid(
        in("frontend", "coordinator", "strong", "eventual"),
        in("cluster.placement", "cluster.backup", "cluster.recovery"));
  }

  @Test
  void backupsAndTheTwoKindsOfRecoveryAreIndependent() {
    forbid(in("cluster.backup"), in("cluster.recovery"));
    forbid(in("cluster.recovery.offline"), in("cluster.backup", "cluster.recovery.online"));
    forbid(in("cluster.recovery.online"), in("cluster.backup", "cluster.recovery.offline"));
  }

  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }

  @Test
  void onlyTheCommandLineWritesToTheConsole() {
    noClasses()
        .that()
        .doNotBelongToAnyOf(Main.class, Help.class)
        .should()
        .accessFieldWhere(
            describe(
                "it is a console stream",
                field -> field.getTargetOwner().isEquivalentTo(System.class)))
        .check(module);
  }

  /** Matches packages, which must exist: a rule about a renamed one would check nothing. */
  private static DescribedPredicate<JavaClass> in(String... packages) {
    for (String name : packages) {
      assertTrue(
          Files.isDirectory(Path.of("src/main/java", (ROOT + "." + name).replace('.', '/'))),
          "there is no package " + name);
    }
    return resideInAnyPackage(
        Stream.of(packages).map(name -> ROOT + "." + name + "..").toArray(String[]::new));
  }

  private void forbid(DescribedPredicate<JavaClass> users, DescribedPredicate<JavaClass> used) {
    noClasses().that(users).should().dependOnClassesThat(used).check(module);
  }

  /**
   * Checks that, within the server, {@code users} depend only on each other and on {@code used}.
   */
  private void allowOnly(DescribedPredicate<JavaClass> users, DescribedPredicate<JavaClass> used) {
    forbid(users, resideInAnyPackage(ROOT + "..").and(not(users.or(used))));
  }
}
