package io.capstan;

import io.capstan.server.node.Seams;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Runs one node for consecutive classes with {@link SharedNode}, and stops it before any other
 * class.
 *
 * <p>Thread safety: for one class at a time.
 */
public final class SharedNodeExtension implements BeforeAllCallback, ParameterResolver {
  static final int SHARDS = Integer.getInteger("capstan.shards", 4);

  public SharedNodeExtension() {}

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    if (isShared(context)) {
      holder(context).prepare();
    } else {
      holder(context).close();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestNode.class && isShared(context);
  }

  @Override
  public @Nullable TestNode resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return holder(context).node;
  }

  private static boolean isShared(ExtensionContext context) {
    return context.getRequiredTestClass().isAnnotationPresent(SharedNode.class);
  }

  /** Returns the holder of this JVM. JUnit closes it after the last test. */
  private static Holder holder(ExtensionContext context) {
    return context
        .getStore(ExtensionContext.StoreScope.LAUNCHER_SESSION, ExtensionContext.Namespace.GLOBAL)
        .getOrComputeIfAbsent(Holder.class, key -> new Holder(), Holder.class);
  }

  private static final class Holder implements AutoCloseable {
    private @Nullable TestNode node;

    /** Starts the node, or replaces the previous class's keyspaces. */
    void prepare() throws IOException {
      if (node == null) {
        node =
            Fixtures.startNode(
                Files.createTempDirectory("capstan-shared-node"), Seams.system(), SHARDS);
        return;
      }
      var admin = node.admin();
      var cluster = admin.getCluster(GetClusterRequest.newBuilder().setKnowsSplits(true).build());
      for (var keyspace : cluster.getKeyspacesList()) {
        admin.dropKeyspace(DropKeyspaceRequest.newBuilder().setName(keyspace.getName()).build());
      }
      var create = CreateKeyspaceRequest.newBuilder();
      admin.createKeyspace(create.setName("strong").setMode(Mode.MODE_STRONG).build());
      admin.createKeyspace(create.setName("eventual").setMode(Mode.MODE_EVENTUAL).build());
    }

    /** Stops the node, if it runs, and deletes its files. */
    @Override
    public void close() throws IOException {
      if (node == null) {
        return;
      }
      TestNode stopped = node;
      node = null;
      stopped.close();
      try (Stream<Path> files = Files.walk(stopped.directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }
}
