package io.capstan.testing;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The architecture rules of every module. A module's test extends this class and adds its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ModuleRules {
  /** The classes and members that read clocks, start threads, sleep or draw random numbers. */
  private static final Set<String> ENVIRONMENT =
      Set.of(
          "java.lang.System.nanoTime",
          "java.lang.System.currentTimeMillis",
          "java.time.Instant.now",
          "java.time.InstantSource.system",
          "java.time.Clock.systemUTC",
          "java.lang.Thread.<init>",
          "java.lang.Thread.sleep",
          "java.lang.Math.random",
          "java.util.UUID.randomUUID",
          "java.util.Random",
          "java.util.SplittableRandom",
          "java.util.Timer",
          "java.util.concurrent.Executors",
          "java.util.concurrent.ForkJoinPool",
          "java.util.concurrent.ThreadLocalRandom",
          "java.security.SecureRandom");

  /** Matches by name, because a module that uses the shaded client cannot load the class. */
  protected static final DescribedPredicate<JavaMethodCall> SLICE_OF_KEY =
      describe(
          "it is Token.sliceOf(byte[])",
          call -> call.getTarget().getFullName().equals("io.capstan.ring.Token.sliceOf([B)"));

  private static final String RUNTIME = "io.capstan.runtime";
  private static final Pattern GENERATED = Pattern.compile(".*/io/capstan/(\\w+/)?v1/.*");

  /**
   * The handwritten main classes of the module. Other classes are known only by name, because
   * reading them would take most of the time. So a rule cannot test their supertypes.
   */
  protected final JavaClasses module;

  protected ModuleRules() {
    ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
    module =
        new ClassFileImporter()
            .withImportOption(location -> !location.matches(GENERATED))
            .importPath("target/classes");
  }

  @Test
  protected void slicesAreDerivedWithTheKeyspace() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.capstan.ring", "io.capstan.jepsen..", "io.capstan.sim")
        .should()
        .callMethodWhere(SLICE_OF_KEY)
        .because("only KeySlices knows whether a keyspace has hash tags")
        .allowEmptyShould(true)
        .check(module);
  }

  @Test
  protected void timersComeFromTheRuntimePackage() {
    Set<String> timers = Set.of("orTimeout", "completeOnTimeout", "delayedExecutor");
    noClasses()
        .that()
        .resideOutsideOfPackage(RUNTIME)
        .should()
        .accessTargetWhere(
            describe("it is one of " + timers, access -> timers.contains(access.getName())))
        .because("no test can drive the JDK's global timer; use Timers")
        .check(module);
  }

  @Test
  protected void noCompletionStageIsDiscarded() throws IOException {
    List<String> discarded = new ArrayList<>();
    for (JavaClass type : module) {
      if (!type.getPackageName().equals(RUNTIME)) {
        discarded.addAll(DiscardedStages.find(type, Path.of("src/main/java")));
      }
    }
    assertEquals(List.of(), discarded, "end these with Futures.onCompletion or reportFailure");
  }

  /**
   * Checks that only the runtime package uses {@link #ENVIRONMENT}, apart from the given entries.
   */
  protected final void checkEnvironmentComesFromRuntime(String... exceptions) {
    Set<String> banned = new HashSet<>(ENVIRONMENT);
    banned.removeAll(Set.of(exceptions));
    // Unlike callMethod, accessTarget sees method references too.
    noClasses()
        .that()
        .resideOutsideOfPackage(RUNTIME)
        .should()
        .accessTargetWhere(
            describe(
                "it reads a clock, starts a thread, sleeps or draws a random number",
                access -> {
                  String owner = access.getTargetOwner().getName();
                  return banned.contains(owner) || banned.contains(owner + "." + access.getName());
                }))
        .check(module);
  }

  /** Checks that no class of the published packages exposes a type of the internal ones. */
  protected final void checkSignaturesHide(Set<String> published, String... internal) {
    var isInternal = JavaClass.Predicates.resideInAnyPackage(internal);
    List<String> exposed = new ArrayList<>();
    for (JavaClass type : module) {
      if (published.contains(type.getPackageName()) && isExported(type)) {
        signatureTypes(type).stream()
            .filter(isInternal)
            .forEach(used -> exposed.add(type.getName() + " exposes " + used.getName()));
      }
    }
    assertEquals(List.of(), exposed, "whatever a published signature names must stay forever");
  }

  private static boolean isExported(JavaClass type) {
    return isExported(type.getModifiers())
        && type.getEnclosingClass().map(ModuleRules::isExported).orElse(true);
  }

  private static boolean isExported(Set<JavaModifier> modifiers) {
    return modifiers.contains(JavaModifier.PUBLIC) || modifiers.contains(JavaModifier.PROTECTED);
  }

  private static Set<JavaClass> signatureTypes(JavaClass type) {
    Set<JavaClass> types = new HashSet<>();
    type.getSuperclass().ifPresent(parent -> types.addAll(parent.getAllInvolvedRawTypes()));
    type.getInterfaces().forEach(parent -> types.addAll(parent.getAllInvolvedRawTypes()));
    type.getMembers().stream()
        .filter(member -> isExported(member.getModifiers()))
        .forEach(member -> types.addAll(member.getAllInvolvedRawTypes()));
    return types;
  }
}
