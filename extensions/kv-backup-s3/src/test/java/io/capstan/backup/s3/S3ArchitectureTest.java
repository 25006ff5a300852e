package io.capstan.backup.s3;

import io.capstan.testing.ModuleRules;
import org.junit.jupiter.api.Test;

/** The architecture rules of the S3 client. */
class S3ArchitectureTest extends ModuleRules {
  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }
}
