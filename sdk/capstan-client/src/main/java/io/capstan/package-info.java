/**
 * The Capstan client library. The entry point is {@link io.capstan.Capstan}.
 *
 * <pre>{@code
 * try (Capstan client = Capstan.open("127.0.0.1:7400")) {
 *   Keyspace<String, Order> orders =
 *       client.keyspace("orders", Codec.utf8(), Codec.json(Order.class));
 *   orders.put("1042", order);
 *   Optional<Order> found = orders.get("1042");
 * }
 * }</pre>
 *
 * <p>This API exposes no gRPC, Netty or Protocol Buffers types. The library shades those
 * dependencies, so they do not conflict with other versions on the class path.
 */
@NullMarked
package io.capstan;

import org.jspecify.annotations.NullMarked;
