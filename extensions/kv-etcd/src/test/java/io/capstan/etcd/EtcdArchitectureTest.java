package io.capstan.etcd;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import io.capstan.testing.ModuleRules;
import org.junit.jupiter.api.Test;

/** The architecture rules of the etcd API. */
class EtcdArchitectureTest extends ModuleRules {
  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("io.capstan.(**)").should().beFreeOfCycles().check(module);
  }

  @Test
  void noRequestBypassesTheGateway() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.capstan.server.strong..",
            "io.capstan.server.log..",
            "io.capstan.server.eventual..",
            "io.capstan.server.storage..",
            "org.rocksdb..",
            "org.apache.ratis..")
        .check(module);
  }
}
