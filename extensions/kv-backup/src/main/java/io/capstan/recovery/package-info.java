/** Recovery from the loss of a majority: {@code kv admin recover}. */
@NullMarked
package io.capstan.recovery;

import org.jspecify.annotations.NullMarked;
