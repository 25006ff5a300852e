package io.capstan.server.eventual.quorum;

import io.capstan.server.core.Row;

/** A row to be stored under a key. */
public record ReplicaWrite(ReplicaKey key, Row row) {}
