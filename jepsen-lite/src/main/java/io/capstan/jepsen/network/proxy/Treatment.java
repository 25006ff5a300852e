package io.capstan.jepsen.network.proxy;

import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The rules that a {@link MessageProxy} applies to the messages of one method.
 *
 * @param toNode supplies the fate of each message to the node
 * @param fromNode supplies the fate of each message from the node
 * @param change rewrites each message from the node
 */
record Treatment(Supplier<Fate> toNode, Supplier<Fate> fromNode, UnaryOperator<byte[]> change) {}
