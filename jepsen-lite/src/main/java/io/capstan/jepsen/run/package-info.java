/** Planning, execution, storage and checking of a complete test run. */
@NullMarked
package io.capstan.jepsen.run;

import org.jspecify.annotations.NullMarked;
