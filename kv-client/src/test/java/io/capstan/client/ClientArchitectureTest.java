package io.capstan.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import io.capstan.testing.ModuleRules;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The architecture rules of the client. */
final class ClientArchitectureTest extends ModuleRules {
  /** The machinery behind the published classes, one package for each feature. */
  private static final String[] FEATURES = {
    "io.capstan.client.admin",
    "io.capstan.client.counter",
    "io.capstan.client.transaction",
    "io.capstan.client.watch"
  };

  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }

  @Test
  void noOtherPackageDependsOnTheShell() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.capstan.client.shell..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.capstan.client.shell..")
        .check(module);
  }

  @Test
  void onlyTheInteractiveShellDependsOnJLine() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.capstan.client.shell.interactive")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.jline..")
        .check(module);
  }

  @Test
  void onlyTheTransportDealsWithStreamsAndChannels() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.capstan.client",
            "io.capstan.client.routing..",
            "io.capstan.client.session..",
            "io.capstan.client.retry..",
            "io.capstan.client.util",
            "io.capstan.client.examples..")
        .or()
        .resideInAnyPackage(FEATURES)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.grpc..", "io.netty..")
        .check(module);
  }

  @Test
  void theTransportDoesNotDependOnRoutingSessionsOrRetries() {
    classes()
        .that()
        .resideInAPackage("io.capstan.client.transport..")
        .should()
        .onlyDependOnClassesThat()
        .resideOutsideOfPackages(
            "io.capstan.client",
            "io.capstan.client.routing..",
            "io.capstan.client.session..",
            "io.capstan.client.retry..")
        .check(module);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("io.capstan.client.(*)..").should().beFreeOfCycles().check(module);
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.capstan.client.routing..",
            "io.capstan.client.session..",
            "io.capstan.client.retry..",
            "io.capstan.client.contention",
            "io.capstan.client.util")
        .or()
        .resideInAnyPackage(FEATURES)
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.capstan.client")
        .check(module);
  }

  @Test
  void onlyThePublishedPackageUsesTheMachineryOfAFeature() {
    for (String feature : FEATURES) {
      noClasses()
          .that()
          .resideOutsideOfPackages("io.capstan.client", feature)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(feature)
          .check(module);
    }
  }

  @Test
  void noPublishedSignatureExposesTheMachineryOfAFeature() {
    checkSignaturesHide(Set.of("io.capstan.client"), FEATURES);
  }
}
