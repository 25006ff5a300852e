/** Offline recovery from the files of a stopped node: {@code kv admin recover}. */
@NullMarked
package io.capstan.recovery;

import org.jspecify.annotations.NullMarked;
