/**
 * The operations that administer and back up a node. The front ends call these interfaces, and the
 * other packages of {@code cluster} implement them.
 */
@NullMarked
package io.capstan.server.cluster.admin;

import org.jspecify.annotations.NullMarked;
