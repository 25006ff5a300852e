package io.capstan.server;

import io.capstan.server.admin.AdminHttp;
import io.capstan.server.admin.AdminPages;
import io.capstan.server.admin.ConsoleApi;
import io.capstan.server.admin.playground.Playground;
import io.capstan.server.config.HostPort;
import java.io.IOException;
import java.util.Optional;

/** The admin port and the pages on it. */
record AdminListener(AdminHttp http) implements AutoCloseable {
  /** Binds the admin port. */
  static AdminListener start(NodeComponents parts, RequestPath requests) throws IOException {
    String host = parts.config.listen().host();
    ConsoleApi console =
        new ConsoleApi(
            parts.self.getId(),
            parts.view,
            parts.status::status,
            parts.peers::nodeStatus,
            parts.threads.workers(),
            parts.runtime.ticker());
    Playground playground =
        new Playground(
            parts.config,
            parts.view,
            parts.access,
            () -> Optional.of(requests.operations()),
            parts.connections.https(),
            parts.threads.workers(),
            parts.runtime.ticker());
    AdminPages pages =
        new AdminPages(
            parts.metrics::scrape,
            parts.liveness::notLive,
            parts.status::notReady,
            console,
            playground);
    return new AdminListener(
        AdminHttp.start(
            new HostPort(host, parts.config.listen().adminPort()),
            parts.config.limits().adminRequests(),
            parts.connections.https(),
            pages));
  }

  @Override
  public void close() {
    http.close();
  }
}
