package io.capstan.jepsen.junit;

import java.io.IOException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The JUnit extension that implements {@link CapstanCluster}. Clusters are kept in JUnit's store,
 * and nested classes use the cluster of their enclosing class.
 */
final class ClusterExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        ParameterResolver {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(ClusterExtension.class);

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    if (!annotation(context).freshForEachTest() && find(context) == null) {
      start(context);
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    TestCluster present = find(context);
    if (present == null) {
      start(context);
    } else {
      present.cluster().restore();
    }
  }

  private static void start(ExtensionContext context) throws IOException {
    String test = context.getRequiredTestClass().getSimpleName();
    context
        .getStore(NAMESPACE)
        .put(TestCluster.class, TestCluster.start(test, annotation(context)));
  }

  /** Returns the annotation of the test class or of its nearest annotated enclosing class. */
  private static CapstanCluster annotation(ExtensionContext context) {
    return Stream.<Class<?>>iterate(
            context.getRequiredTestClass(), one -> one != null, Class::getEnclosingClass)
        .flatMap(one -> AnnotationSupport.findAnnotation(one, CapstanCluster.class).stream())
        .findFirst()
        .orElseThrow();
  }

  /** Returns the cluster of this context or of a parent context, or null if there is none. */
  private static @Nullable TestCluster find(ExtensionContext context) {
    return context.getStore(NAMESPACE).get(TestCluster.class, TestCluster.class);
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    end(context);
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    end(context);
  }

  private static void end(ExtensionContext context) throws IOException {
    TestCluster present = find(context);
    if (present != null) {
      context.getExecutionException().ifPresent(present::keepLogs);
    }
    // remove() leaves a parent context's cluster in place.
    TestCluster own = context.getStore(NAMESPACE).remove(TestCluster.class, TestCluster.class);
    if (own != null) {
      own.end();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == FaultyCluster.class;
  }

  @Override
  public FaultyCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
    TestCluster present = find(context);
    if (present == null) {
      throw new ParameterResolutionException(
          "with freshForEachTest, a FaultyCluster parameter is available only in tests and in"
              + " @BeforeEach and @AfterEach methods");
    }
    return present.cluster();
  }
}
