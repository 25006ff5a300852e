package io.capstan.ycsb;

import io.capstan.testing.ModuleRules;
import org.junit.jupiter.api.Test;

/** The architecture rules of the YCSB binding. */
class YcsbArchitectureTest extends ModuleRules {
  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }
}
