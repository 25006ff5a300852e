/** Architecture rules, which other modules get from this module's test jar. */
@NullMarked
package io.capstan.testing;

import org.jspecify.annotations.NullMarked;
