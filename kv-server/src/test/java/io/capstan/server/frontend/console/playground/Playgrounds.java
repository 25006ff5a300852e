package io.capstan.server.frontend.console.playground;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.gateway.Gateways;
import io.capstan.server.frontend.console.ConsoleApi;
import io.capstan.server.frontend.console.RestrictedApi;
import io.capstan.server.frontend.grpc.CheckedOperations;
import io.capstan.server.frontend.rest.RestApi;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.security.Access;
import io.capstan.server.security.KnownUser;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.LeaderlessMetadata;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A playground in front of a coordinator over fake replicas, and requests as its page sends them.
 */
public final class Playgrounds {
  static final String HOST = "127.0.0.1:7600";

  private final OneNode node = new OneNode();
  private final List<String> flags = new ArrayList<>();
  private final List<KnownUser> users = new ArrayList<>();
  private final Access access = new Access(this::state, InstantSource.system());
  private final CheckedOperations operations = new CheckedOperations(node.coordinator, access);

  /** Returns a disabled playground. */
  public static Playground off() {
    return new Playgrounds().open();
  }

  /** Returns an enabled playground. */
  public static Playground on() {
    return new Playgrounds().with("--playground=true").open();
  }

  public Playgrounds with(String... more) {
    flags.addAll(List.of(more));
    return this;
  }

  /** Adds a row to the keyspace {@code strong}. */
  Playgrounds withRow(String key, byte[] value) {
    node.row(key, value);
    return this;
  }

  /** Enables authentication, with these users. */
  public Playgrounds withUsers(KnownUser... known) {
    users.addAll(List.of(known));
    return with("--tls-ca=ca.crt", "--tls-cert=node.crt", "--tls-key=node.key");
  }

  public ServerConfig config() {
    List<String> all =
        new ArrayList<>(List.of("--node-id=n1", "--cluster-id=demo", "--initial-nodes=n1=h:1"));
    all.addAll(flags);
    return ServerConfig.ofFlags(all);
  }

  Playground open() {
    return new Playground(config(), backend(), operations, Optional.empty(), Runnable::run);
  }

  public RestApi api() {
    return new RestApi(config(), backend(), new LeaderlessMetadata());
  }

  /** Returns the console's restricted routes, for which no other node responds. */
  public RestrictedApi restricted(ConsoleApi console) {
    var silent =
        new RestrictedApi.Members(
            id -> new CompletableFuture<>(), (id, request) -> new CompletableFuture<>());
    return new RestrictedApi(config(), backend(), console, silent, Runnable::run);
  }

  public Backend backend() {
    Gateway gateway = Gateways.isolated(this::state, operations, Runnable::run, Ticker.system());
    return new Backend(
        gateway,
        new Metrics().newClientMeters(keyspace -> true),
        this::state,
        access,
        InstantSource.system(),
        Ticker.system(),
        Timers.system());
  }

  private ClusterState state() {
    ClusterMetadata.Builder metadata = node.state().metadata().toBuilder();
    users.forEach(user -> metadata.addUsers(user.record()));
    return new ClusterState(metadata.build());
  }

  /** Returns a same-origin request. */
  static PostRequest posted(String path, String body) {
    return new PostRequest(
        path,
        "application/json",
        HOST,
        "http://" + HOST,
        "",
        "127.0.0.1",
        ByteString.copyFromUtf8(body));
  }

  /** Returns a put request with the given headers. */
  static PostRequest posted(String host, String origin, String contentType, String authorization) {
    ByteString body =
        ByteString.copyFromUtf8(
            "{\"keyspace\":\"eventual\",\"verb\":\"put\",\"key\":\"k\",\"value\":\"v\"}");
    return new PostRequest(
        Playground.ROWS, contentType, host, origin, authorization, "127.0.0.1", body);
  }

  static Reply send(Playground playground, PostRequest posted) {
    return Await.result(playground.post(posted, ClientRequest.UNCOUNTED, bytes -> true));
  }
}
