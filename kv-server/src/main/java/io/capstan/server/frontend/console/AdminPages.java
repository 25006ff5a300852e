package io.capstan.server.frontend.console;

import io.capstan.server.frontend.console.playground.Playground;
import io.capstan.server.frontend.rest.RestApi;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The admin server's content sources, queried per request. The suppliers must be thread-safe and
 * must not block.
 *
 * @param metrics the metrics in the Prometheus text format
 * @param notLive the reason why the process should be restarted, or empty if it is live
 * @param notReady the reason why the node should not receive requests, or empty if it is ready
 */
public record AdminPages(
    Supplier<String> metrics,
    Supplier<Optional<String>> notLive,
    Supplier<Optional<String>> notReady,
    CanStopRoute canStop,
    RestrictedApi restricted,
    RingApi ring,
    ConsoleApi console,
    Playground playground,
    RestApi api) {}
