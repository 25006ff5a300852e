/** The wiring and life cycle of a node. */
@NullMarked
package io.capstan.server.node;

import org.jspecify.annotations.NullMarked;
