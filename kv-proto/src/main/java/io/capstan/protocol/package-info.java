/** Rules of the protocol that clients and nodes must apply identically. */
@NullMarked
package io.capstan.protocol;

import org.jspecify.annotations.NullMarked;
