package io.capstan.server.eventual.merkle;

/** One slice of one keyspace: the unit that has a Merkle tree and that anti-entropy compares. */
public record KeyspaceSlice(int keyspaceIncarnation, int slice) {}
