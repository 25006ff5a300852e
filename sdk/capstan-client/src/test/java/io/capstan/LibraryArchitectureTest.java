package io.capstan;

import io.capstan.testing.ModuleRules;
import org.junit.jupiter.api.Test;

/** The architecture rules of the client library. */
class LibraryArchitectureTest extends ModuleRules {
  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }
}
