/** Merkle trees over the rows of a slice, with which anti-entropy finds the ranges that differ. */
@NullMarked
package io.capstan.server.replication.quorum.merkle;

import org.jspecify.annotations.NullMarked;
