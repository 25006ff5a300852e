package io.capstan.sim;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import io.capstan.sim.environment.Coroutines;
import io.capstan.testing.ModuleRules;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The architecture rules of the simulator, whose runs must depend only on their seed. */
class SimArchitectureTest extends ModuleRules {
  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime(SplittableRandom.class.getName());
    // Only the constructor without a seed is nondeterministic.
    noClasses().should().callConstructor(SplittableRandom.class).check(module);
  }

  @Test
  void theSimulatorUsesNoRealNetworkOrStore() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("java.net..", "org.rocksdb..", "org.apache.ratis..")
        .check(module);
    // The simulated connections implement gRPC's interfaces, and build no channel or server.
    noClasses()
        .that()
        .haveNameNotMatching(".*[.](ClientChannels|ResponseStream|Server)([$].*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.grpc..")
        .check(module);
    noClasses()
        .should()
        .dependOnClassesThat()
        .haveNameMatching("io[.]grpc[.](netty.*|Grpc|.*Builder)")
        .check(module);
  }

  @Test
  void theModelSharesNoCodeWithTheServerOrTheClient() {
    noClasses()
        .that()
        .resideInAPackage("io.capstan.sim.strong.model")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.capstan.server..", "io.capstan.client..")
        .check(module);
  }

  @Test
  void onlyTheCommandUsesRealTimeThreadsOrEntropy() {
    noClasses()
        .that()
        .doNotBelongToAnyOf(SimCommand.class, Coroutines.class) // runs one thread at a time
        .should()
        .accessTargetWhere(
            describe(
                "it is part of the real environment",
                access ->
                    access.getName().equals("system")
                        || access.getTargetOwner().getName().equals("io.capstan.runtime.Threads")))
        .check(module);
  }
}
