package io.capstan.server;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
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
import java.lang.invoke.MethodHandles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The allowed dependencies between the parts of the server. Package names are relative to {@code
 * io.capstan.server}, and include their subpackages. The order of the top-level packages is read
 * from the figure in docs/internals/architecture.md.
 */
class ServerArchitectureTest extends ModuleRules {
  private static final String ROOT = "io.capstan.server";
  private static final Path SOURCES = Path.of("src/main/java", ROOT.replace('.', '/'));
  private static final Path PAGE = Path.of("../docs/internals/architecture.md");

  /** A row of the page's figure, with the names of its packages between two vertical lines. */
  private static final Pattern LAYER = Pattern.compile("│ +([a-z][a-z ]*)│");

  private static final Pattern IMPORT =
      Pattern.compile("(?m)^import (?:static )?" + Pattern.quote(ROOT) + "\\.([a-z]+)\\.");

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
  void everyClassBelongsToAPartOnTheArchitecturePage() throws IOException {
    classes()
        .that()
        .resideOutsideOfPackage(ROOT)
        .should(ArchCondition.from(in(packagesBelow().keySet().toArray(String[]::new))))
        .check(module);
  }

  @Test
  void eachPackageDependsOnlyOnThoseDrawnBelowIt() throws IOException {
    packagesBelow().forEach((part, below) -> allowOnly(in(part), in(below.toArray(String[]::new))));
  }

  /** The compiler inlines constants, so the rules about classes do not see their use. */
  @Test
  void eachPackageImportsOnlyThoseDrawnBelowIt() throws IOException {
    List<String> violations = new ArrayList<>();
    for (var part : packagesBelow().entrySet()) {
      for (Path source : sources(part.getKey())) {
        IMPORT
            .matcher(Files.readString(source))
            .results()
            .map(match -> match.group(1))
            .filter(used -> !used.equals(part.getKey()) && !part.getValue().contains(used))
            .forEach(used -> violations.add(source + " imports " + used));
      }
    }
    assertEquals(List.of(), violations, "see the layers in " + PAGE);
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

  /** The table is resolved at startup, so no member can turn out to be missing later. */
  @Test
  void onlyTheTableOfRatisMembersUsesReflection() {
    var others =
        not(nameMatching(".*\\.strong\\.raft\\.RatisMember(\\$.*)?")).<JavaClass>forSubtype();
    forbid(others, resideInAnyPackage("java.lang.reflect", "sun.misc"));
    noClasses()
        .that(others)
        .should()
        .accessTargetWhere(
            describe(
                "it looks up a class or a member by name",
                access ->
                    access.getTargetOwner().getPackageName().startsWith("java.lang")
                        && access
                            .getName()
                            .matches(
                                "forName|loadClass|privateLookupIn|get(Declared)?(Field|Method|Constructor)s?")))
        .check(module);
    forbid(
        in("strong.raft"),
        type(MethodHandles.class).or(type(StackWalker.class)).or(type(StackTraceElement.class)));
  }

  @Test
  void theCoreIsPure() {
    var pure =
        resideInAnyPackage(
                ROOT + ".core..",
                "io.capstan.error",
                "io.capstan.index",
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
    forbid(in("frontend"), in("strong", "eventual", "log", "storage"));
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

  /** Returns each top-level package in the page's figure, with the packages drawn below it. */
  private static Map<String, List<String>> packagesBelow() throws IOException {
    Map<String, List<String>> below = new LinkedHashMap<>();
    Matcher rows = LAYER.matcher(Files.readString(PAGE));
    while (rows.find()) {
      List<String> row = List.of(rows.group(1).strip().split(" +", -1));
      below.values().forEach(parts -> parts.addAll(row));
      row.forEach(part -> assertNull(below.put(part, new ArrayList<>()), part + " is drawn twice"));
    }
    assertFalse(below.isEmpty(), PAGE + " draws no layers");
    return below;
  }

  private static List<Path> sources(String part) throws IOException {
    try (Stream<Path> files = Files.walk(SOURCES.resolve(part))) {
      return files.filter(file -> file.toString().endsWith(".java")).toList();
    }
  }

  /** Matches packages, which must exist: a rule about a renamed one would check nothing. */
  private static DescribedPredicate<JavaClass> in(String... packages) {
    for (String name : packages) {
      assertTrue(
          Files.isDirectory(SOURCES.resolve(name.replace('.', '/'))),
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
