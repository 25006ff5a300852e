package io.capstan.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import io.capstan.testing.ModuleRules;
import org.junit.jupiter.api.Test;

/** Which package of the client may know which. */
final class ClientArchitectureTest extends ModuleRules {

  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }

  @Test
  void nobodyUsesTheShell() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.capstan.client.shell..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.capstan.client.shell..")
        .check(module);
  }

  @Test
  void onlyTheShellThatIsTypedInKnowsTheLineEditor() {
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
            "io.capstan.client.examples..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.grpc..", "io.netty..")
        .check(module);
  }

  @Test
  void theTransportKnowsNothingOfRoutingSessionsAndRetries() {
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
  void packagesDoNotKnowEachOtherInCircles() {
    slices().matching("io.capstan.client.(*)..").should().beFreeOfCycles().check(module);
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.capstan.client.routing..",
            "io.capstan.client.session..",
            "io.capstan.client.retry..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.capstan.client")
        .check(module);
  }
}
