/**
 * The Capstan client library: {@link io.capstan.Capstan} is where every program starts.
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
 * <p>No type of gRPC, Netty or Protocol Buffers is in this API, and the library's own copies of
 * them meet no other on the class path.
 */
@NullMarked
package io.capstan;

import org.jspecify.annotations.NullMarked;
