/**
 * Local storage. {@code RowStore} is an ordered byte map with atomic batches and snapshots; a node
 * has one for STRONG keyspaces and one for EVENTUAL keyspaces. {@code RowKey} and the codecs define
 * the on-disk format of keys and values.
 *
 * <ul>
 *   <li>{@code rocksdb} implements the store on disk. Simulations use {@code MemoryRowStore}
 *       instead.
 *   <li>{@code cache} keeps frequently read rows on the heap, in front of a store.
 *   <li>{@code files} manages the data directory: its identity, lock and free space.
 * </ul>
 */
@NullMarked
package io.capstan.server.storage;

import org.jspecify.annotations.NullMarked;
