package io.capstan.jepsen;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import io.capstan.jepsen.history.HistoryReader;
import io.capstan.testing.ModuleRules;
import org.junit.jupiter.api.Test;

/** Dependency rules between the packages of the harness. */
final class JepsenArchitectureTest extends ModuleRules {
  private static final String[] PURE = {
    "io.capstan.jepsen.checker..", "io.capstan.jepsen.workload..", "io.capstan.jepsen.history..",
  };

  @Test
  void checkersAndWorkloadsUseNoClockThreadIoOrOwnRandomness() {
    noClasses()
        .that()
        .resideInAnyPackage("io.capstan.jepsen.checker..", "io.capstan.jepsen.workload..")
        .should()
        .accessTargetWhere(
            describe(
                "reads a clock, makes a thread, sleeps, or draws a random number by itself",
                access ->
                    switch (access.getTargetOwner().getName()) {
                      case "java.lang.System" ->
                          access.getName().matches("nanoTime|currentTimeMillis|getenv|exit");
                      case "java.lang.Math" -> access.getName().equals("random");
                      case "java.time.Instant", "java.time.Clock" ->
                          access.getName().matches("now|system.*");
                      case "io.capstan.runtime.Ticker" -> access.getName().equals("system");
                      case "java.lang.Thread",
                          "java.util.Random",
                          "java.util.SplittableRandom",
                          "java.util.UUID" ->
                          true;
                      default -> false;
                    }))
        .orShould()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "java.util.concurrent..", "java.nio.file..", "java.net..", "io.grpc..", "picocli..")
        .check(module);
  }

  @Test
  void purePackagesDoNotDependOnTheHarness() {
    noClasses()
        .that()
        .resideInAnyPackage(PURE)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.capstan.jepsen.cluster..",
            "io.capstan.jepsen.nemesis..",
            "io.capstan.jepsen.network..",
            "io.capstan.jepsen.store..",
            "io.capstan.jepsen.run..",
            "io.capstan.jepsen.report..",
            "io.capstan.jepsen.analyze..",
            "io.capstan.client..",
            "io.capstan.server..")
        .check(module);
  }

  @Test
  void checkersDoNotDependOnWorkloads() {
    noClasses()
        .that()
        .resideInAPackage("io.capstan.jepsen.checker..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.capstan.jepsen.workload..")
        .check(module);
  }

  @Test
  void packagesHaveNoCycles() {
    slices()
        .matching("io.capstan.jepsen.(**)")
        .should()
        .beFreeOfCycles()
        // The reader delegates to the parsers of foreign formats, which produce its events.
        .ignoreDependency(
            belongToAnyOf(HistoryReader.class),
            resideInAPackage("io.capstan.jepsen.history.foreign"))
        .check(module);
  }
}
