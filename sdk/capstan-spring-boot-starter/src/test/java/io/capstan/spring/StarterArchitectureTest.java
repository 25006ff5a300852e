package io.capstan.spring;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import io.capstan.testing.ModuleRules;
import org.junit.jupiter.api.Test;

/** The architecture rules of the starter. */
class StarterArchitectureTest extends ModuleRules {
  @Test
  void onlyTheClientsUnrelocatedPackagesAreUsed() {
    noClasses()
        .should()
        .dependOnClassesThat(
            resideInAPackage("io.capstan..")
                .and(
                    resideOutsideOfPackages(
                        "io.capstan", "io.capstan.observe", "io.capstan.spring..")))
        .check(module);
  }

  @Test
  void theStarterStartsNoThreads() {
    // The runtime package is relocated in the client's jar.
    checkEnvironmentComesFromRuntime("java.time.Instant.now", "java.util.UUID.randomUUID");
  }
}
