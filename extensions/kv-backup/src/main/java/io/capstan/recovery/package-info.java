/** What is done to the files of a node that does not run: {@code kv admin recover}. */
@NullMarked
package io.capstan.recovery;

import org.jspecify.annotations.NullMarked;
