/** Merkle trees over the rows of a slice, with which anti-entropy finds differing ranges. */
@NullMarked
package io.capstan.server.eventual.merkle;

import org.jspecify.annotations.NullMarked;
