/** Testcontainers support for Capstan. */
@NullMarked
package io.capstan.jepsen.container;

import org.jspecify.annotations.NullMarked;
