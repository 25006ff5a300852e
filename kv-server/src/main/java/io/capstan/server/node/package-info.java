/**
 * The wiring and life cycle of a node. {@code Node} starts and stops it. {@code NodeComponents}
 * assembles it from one wiring class per area, such as {@code Membership}, {@code StrongShards},
 * {@code Transactions} and {@code EventualShards}, and {@code Listeners} connects the ports. Tests,
 * simulations and extensions replace or add components through {@code Seams}, {@code EventualNode}
 * and the provider interfaces.
 *
 * <p>No other part of the server depends on this package.
 */
@NullMarked
package io.capstan.server.node;

import org.jspecify.annotations.NullMarked;
