package io.capstan.jepsen.container;

import com.github.dockerjava.api.command.InspectContainerResponse;
import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.FreePorts;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.runtime.Randoms;
import java.util.List;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/**
 * A Testcontainers container that runs a single-node Capstan cluster with the keyspaces {@code
 * strong} and {@code eventual}. The node is serving when {@link #start} returns.
 *
 * <p>The node advertises its address to clients, so it uses the same port inside and outside the
 * container. The constructor chooses a free port.
 *
 * <p>Settings are passed as environment variables (see docs/reference/configuration.md), for
 * example {@code withEnv("CAPSTAN_LOG_LEVEL", "debug")}.
 */
public final class CapstanContainer extends GenericContainer<CapstanContainer> {
  private static final int ADMIN_PORT = 7600;

  private final int port = new FreePorts(Randoms.system()).three().client();
  private int shards = 1;

  /**
   * Creates a container without starting it.
   *
   * @param image the name of an image built by deploy/docker/build, such as {@code capstan:latest}
   */
  public CapstanContainer(String image) {
    this(DockerImageName.parse(image));
  }

  /** Creates a container from a parsed image name, for example one in a private registry. */
  public CapstanContainer(DockerImageName image) {
    super(image);
    addFixedExposedPort(port, port);
    addExposedPort(ADMIN_PORT);
    addEnv("CAPSTAN_NODE_ID", "n1");
    addEnv("CAPSTAN_CLUSTER_ID", "test");
    addEnv("CAPSTAN_LISTEN", "0.0.0.0");
    addEnv("CAPSTAN_PORT", Integer.toString(port));
    addEnv("CAPSTAN_INSECURE", "true");
    setWaitStrategy(Wait.forHttp("/ready").forPort(ADMIN_PORT));
  }

  /**
   * Splits the node's STRONG keyspaces into this many shards during {@link #start}.
   *
   * @throws IllegalArgumentException unless {@code shards} is between 1 and 64
   */
  public CapstanContainer withShards(int shards) {
    Resharder.requireShardCount(shards);
    this.shards = shards;
    return this;
  }

  @Override
  protected void containerIsStarted(InspectContainerResponse container) {
    if (shards > 1) {
      try (CapstanClient client = CapstanClient.builder().seeds(seeds()).build()) {
        new Resharder(client).rebalanceAndWait(shards);
      }
    }
  }

  /**
   * Sets the advertised address. This is deferred until startup because finding the host requires
   * Docker.
   */
  @Override
  protected void configure() {
    addEnv("CAPSTAN_ADVERTISE", getHost());
    addEnv("CAPSTAN_INITIAL_NODES", "n1=" + address());
  }

  private String address() {
    return getHost() + ":" + port;
  }

  /** Returns the node's {@code host:port}, for {@code Capstan.builder().seeds(…)}. */
  public List<String> seeds() {
    return List.of(address());
  }
}
