/** Tests of the package. */
@NullMarked
package io.capstan.jepsen.network.docker;

import org.jspecify.annotations.NullMarked;
