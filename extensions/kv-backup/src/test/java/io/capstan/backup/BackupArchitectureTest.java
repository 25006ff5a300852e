package io.capstan.backup;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import io.capstan.server.metadata.Placements;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.testing.ModuleRules;
import org.junit.jupiter.api.Test;

/** The architecture rules of the backup tool. */
class BackupArchitectureTest extends ModuleRules {
  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("io.capstan.(**)").should().beFreeOfCycles().check(module);
  }

  @Test
  void theToolUsesNoPartOfARunningNode() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.capstan.server.node..",
            "io.capstan.server.config..",
            "io.capstan.server.scheduling..",
            "io.capstan.server.frontend..",
            "io.capstan.server.cluster.admin..",
            "io.capstan.server.coordinator..")
        .orShould()
        .dependOnClassesThat()
        .belongToAnyOf(Placements.class, ShardReplica.class)
        .check(module);
  }

  @Test
  void filesAreReadThroughTheServersClasses() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.rocksdb..", "org.apache.ratis..")
        .check(module);
  }
}
