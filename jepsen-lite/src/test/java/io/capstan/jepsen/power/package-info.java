/** Tests of the package. */
@NullMarked
package io.capstan.jepsen.power;

import org.jspecify.annotations.NullMarked;
