package io.capstan;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.lang.ArchRule;
import io.capstan.testing.ModuleRules;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** The architecture rules of this module's handwritten packages. */
class ArchitectureTest extends ModuleRules {
  private static final String[] PURE = {
    "io.capstan.ring",
    "io.capstan.diagnosis",
    "io.capstan.version",
    "io.capstan.watch",
    "io.capstan.consumer",
    "io.capstan.protocol",
    "io.capstan.index",
    "io.capstan.session",
    "io.capstan.error",
    "io.capstan.limits"
  };

  @Test
  void purePackagesUseNoIoThreadsOrClocks() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage(PURE)
            .should()
            .dependOnClassesThat(
                resideInAnyPackage(
                        "java.io..",
                        "java.net..",
                        "java.nio.file..",
                        "java.nio.channels..",
                        "java.util.concurrent..",
                        "java.util.random..",
                        "java.time..",
                        "io.netty..",
                        "io.grpc..",
                        "io.capstan.runtime",
                        "io.capstan.transport")
                    // These types only describe gRPC failures, and do no I/O.
                    .and(
                        not(
                            belongToAnyOf(
                                Status.class,
                                Status.Code.class,
                                Metadata.class,
                                Metadata.Key.class,
                                Metadata.BinaryMarshaller.class,
                                StatusRuntimeException.class,
                                ConnectException.class,
                                NoRouteToHostException.class,
                                UnknownHostException.class,
                                CompletionException.class,
                                ExecutionException.class)))));
  }

  @Test
  void valuePackagesDoNotDependOnGrpcOrNetworking() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage(
                "io.capstan.ring", "io.capstan.version", "io.capstan.session", "io.capstan.limits")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.grpc..", "java.net.."));
  }

  @Test
  void clocksThreadsAndRandomnessComeFromTheRuntimePackage() {
    checkEnvironmentComesFromRuntime();
  }

  @Test
  void theRuleOnSlicesNamesAMethodThatExists() {
    assertTrue(
        module.stream()
            .flatMap(type -> type.getMethodCallsFromSelf().stream())
            .anyMatch(SLICE_OF_KEY));
  }

  private void check(ArchRule rule) {
    rule.check(module);
  }
}
