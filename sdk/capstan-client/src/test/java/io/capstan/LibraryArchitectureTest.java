package io.capstan;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import io.capstan.testing.ModuleRules;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The architecture rules of the client library. */
class LibraryArchitectureTest extends ModuleRules {
  private static final String[] PUBLISHED = {"io.capstan", "io.capstan.observe"};

  /** The packages that the Javadoc omits. The shaded jar has its libraries beside them. */
  private static final String INTERNAL = "io.capstan.internal.sdk..";

  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }

  @Test
  void everyPackageIsPublishedOrNamedInternal() {
    classes()
        .that()
        .resideOutsideOfPackages(PUBLISHED)
        .should()
        .resideInAPackage(INTERNAL)
        .check(module);
  }

  @Test
  void internalPackagesDoNotDependOnPublishedOnes() {
    noClasses()
        .that()
        .resideInAPackage(INTERNAL)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(PUBLISHED)
        .check(module);
  }

  @Test
  void internalPackagesHaveNoCycles() {
    slices().matching("io.capstan.internal.sdk.(*)..").should().beFreeOfCycles().check(module);
  }

  @Test
  void noPublishedSignatureExposesAnInternalType() {
    checkSignaturesHide(Set.of(PUBLISHED), INTERNAL, "io.capstan.client..");
  }
}
