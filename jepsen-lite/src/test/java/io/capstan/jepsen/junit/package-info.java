/** Tests of the JUnit support. */
@NullMarked
package io.capstan.jepsen.junit;

import org.jspecify.annotations.NullMarked;
