/** Tests of command semantics, and command factories for other tests. */
@NullMarked
package io.capstan.server.core;

import org.jspecify.annotations.NullMarked;
