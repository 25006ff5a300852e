/**
 * Faults that tests inject into a node, in a separate jar that is not part of any release. A server
 * discovers them through {@link io.capstan.server.node.FaultProvider}, and its {@code faults}
 * setting selects which to inject. A fault either simulates a faulty machine or makes the server
 * violate a guarantee ({@link io.capstan.faults.BrokenMode}). Each provider class documents its
 * fault.
 */
@NullMarked
package io.capstan.faults;

import org.jspecify.annotations.NullMarked;
