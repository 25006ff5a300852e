package io.capstan.server.frontend.etcd;

import java.util.Optional;

/**
 * The state of a node, as the probes on the etcd port report it.
 *
 * @param notLive why the process should be restarted, or empty
 * @param notReady why the node should receive no requests, or empty
 * @param diskFull whether the node refuses writes for lack of space
 * @param stopping whether the port is draining
 */
public record NodeHealth(
    Optional<String> notLive, Optional<String> notReady, boolean diskFull, boolean stopping) {}
