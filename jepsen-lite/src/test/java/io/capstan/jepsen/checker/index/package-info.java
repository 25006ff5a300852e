/** Tests of the package. */
@NullMarked
package io.capstan.jepsen.checker.index;

import org.jspecify.annotations.NullMarked;
