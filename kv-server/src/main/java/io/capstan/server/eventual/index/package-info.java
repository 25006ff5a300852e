/**
 * The secondary indexes of EVENTUAL rows: by due time, by Merkle leaf and in key order. {@link
 * io.capstan.server.eventual.index.RowIndexes} states their invariant.
 */
@NullMarked
package io.capstan.server.eventual.index;

import org.jspecify.annotations.NullMarked;
