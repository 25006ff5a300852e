package io.capstan.test;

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
 * The JUnit extension of {@link CapstanCluster}. Nested classes use their enclosing class's
 * cluster.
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
  public void beforeAll(ExtensionContext context) {
    if (!annotation(context).freshForEachTest()) {
      findOrStart(context).beforeEach(context);
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    findOrStart(context).beforeEach(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    TestCluster present = find(context);
    if (present != null) {
      present.afterEach(context);
    }
    // remove() leaves a parent context's cluster in place.
    TestCluster own = context.getStore(NAMESPACE).remove(TestCluster.class, TestCluster.class);
    if (own != null) {
      own.close();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    afterEach(context);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestCluster.class;
  }

  @Override
  public TestCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
    if (find(context) == null && annotation(context).freshForEachTest()) {
      throw new ParameterResolutionException(
          "with freshForEachTest, a TestCluster parameter is available only in tests and in @BeforeEach and @AfterEach methods");
    }
    return findOrStart(context);
  }

  private static @Nullable TestCluster find(ExtensionContext context) {
    return context.getStore(NAMESPACE).get(TestCluster.class, TestCluster.class);
  }

  private static TestCluster findOrStart(ExtensionContext context) {
    TestCluster cluster = find(context);
    if (cluster == null) {
      CapstanCluster wanted = annotation(context);
      cluster =
          TestCluster.launch(
              context.getRequiredTestClass().getSimpleName(),
              wanted.nodes(),
              wanted.regions(),
              wanted.shards(),
              wanted.settings(),
              wanted.diskFaults());
      context.getStore(NAMESPACE).put(TestCluster.class, cluster);
    }
    return cluster;
  }

  private static CapstanCluster annotation(ExtensionContext context) {
    return Stream.iterate(context, each -> each.getParent().orElseThrow())
        .flatMap(each ->
            AnnotationSupport.findAnnotation(each.getTestClass(), CapstanCluster.class).stream())
        .findFirst()
        .orElseThrow();
  }
}
