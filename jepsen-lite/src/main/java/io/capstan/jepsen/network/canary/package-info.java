/**
 * Canaries: small probe messages sent continuously over every link, which show when a fault takes
 * effect and when it heals, independently of the nodes' own traffic. An agent next to each node
 * sends and receives them, and this process collects the agents' reports.
 */
@NullMarked
package io.capstan.jepsen.network.canary;

import org.jspecify.annotations.NullMarked;
