package io.capstan.server.admin.playground;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.api.CheckedOperations;
import io.capstan.server.config.ConsoleConfig;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.http.SameOriginGuard;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.HttpCallers;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The JSON API of the console's playground.
 *
 * <ul>
 *   <li>{@code GET /api/playground}: lists the available features
 *   <li>{@code POST /api/playground}: puts, gets or deletes a row through this node
 *   <li>{@code POST /api/playground/nodes/ID}: puts, gets or deletes a row through another node
 *   <li>{@code GET /api/playground/links}: lists the cut links
 *   <li>{@code POST /api/playground/links}: cuts or heals links
 * </ul>
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class Playground {
  static final String ROWS = "/api/playground";

  private static final Logger LOG = LoggerFactory.getLogger(Playground.class);
  private static final String NODES = ROWS + "/nodes/";
  private static final String LINKS = ROWS + "/links";

  private final String self;
  private final ConsoleConfig config;
  private final Supplier<ClusterState> cluster;
  private final HttpCallers callers;
  private final SameOriginGuard sameOrigin;
  private final Rows rows;
  private final ConsoleProxy proxy;
  private final Links links;
  private final Executor workers;

  /**
   * Creates the playground.
   *
   * @param operations supplies the entry point for operations, or empty while the node is starting
   * @param tls the TLS context for the admin ports, or empty for plain HTTP
   * @param workers the executor for work that may block
   */
  public Playground(
      ServerConfig config,
      Supplier<ClusterState> cluster,
      Access access,
      Supplier<Optional<CheckedOperations>> operations,
      Optional<SSLContext> tls,
      Executor workers,
      Ticker ticker) {
    this.self = config.node().id();
    this.config = config.console();
    this.cluster = cluster;
    this.callers = new HttpCallers(access, config.security().users());
    this.sameOrigin = SameOriginGuard.of(config.http().hosts());
    this.rows = new Rows(self, cluster, operations, ticker);
    this.proxy = new ConsoleProxy(tls, workers);
    this.links = new Links(self, config.console().links(), proxy, cluster, access);
    this.workers = workers;
  }

  /** Returns true if the path accepts POST requests. */
  public boolean takes(String path) {
    return path.equals(ROWS) || path.equals(LINKS) || path.startsWith(NODES);
  }

  /** Handles a GET request, or returns empty if the path is unknown. */
  public Optional<CompletionStage<Reply>> get(String path) {
    return switch (path) {
      case ROWS -> Optional.of(CompletableFuture.completedFuture(Reply.of(this::writeFeatures)));
      case LINKS -> Optional.of(respond(links::state));
      default -> Optional.empty();
    };
  }

  /** Handles a POST request. The returned stage never fails: errors become error responses. */
  public CompletionStage<Reply> post(PostRequest posted) {
    return respond(
        () -> {
          check(posted);
          if (posted.path().startsWith(NODES)) {
            return forward(posted.path().substring(NODES.length()), posted);
          }
          Caller caller = callers.of(posted.authorization(), posted.address(), posted.path());
          return posted.path().equals(LINKS)
              ? links.change(caller, posted.body())
              : rows.answer(caller, RowRequest.parse(posted.body()));
        });
  }

  private void check(PostRequest posted) {
    if (!config.playground()) {
      throw CapstanException.of(
          Failure.PERMISSION_DENIED,
          "the playground is disabled on this node; enable it with playground=true");
    }
    posted.checkForm();
    sameOrigin.check(posted.host(), posted.origin(), posted.address(), posted.path());
  }

  private CompletionStage<Reply> forward(String node, PostRequest posted) {
    HostPort address = config.nodes().get(node);
    if (address == null) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the console address of \"%s\" is unknown; known nodes are %s"
              .formatted(node, config.nodes().keySet()));
    }
    return proxy.ask(node, address, posted);
  }

  private CompletionStage<Reply> respond(Supplier<CompletionStage<Reply>> work) {
    return CompletableFuture.supplyAsync(work, workers)
        .thenCompose(Function.identity())
        .exceptionally(
            failure -> {
              CapstanException refusal = CapstanException.from(failure);
              if (refusal.failure() == Failure.INTERNAL) {
                LOG.error("the playground failed", failure);
              }
              return Reply.refused(refusal);
            });
  }

  private void writeFeatures(JsonGenerator json) throws IOException {
    json.writeBooleanField("on", config.playground());
    if (!config.playground()) {
      return;
    }
    json.writeStringField("asked", self);
    json.writeBooleanField("needs_token", callers.needTokens());
    json.writeBooleanField("links", config.links().isPresent());
    RowAnswer.texts(json, "nodes", config.nodes().keySet());
    json.writeArrayFieldStart("keyspaces");
    List<Keyspace> keyspaces = cluster.get().metadata().getKeyspacesList();
    for (Keyspace keyspace : keyspaces) {
      json.writeStartObject();
      json.writeStringField("name", keyspace.getName());
      json.writeStringField("mode", RowAnswer.word(keyspace.getMode(), "MODE_"));
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}
