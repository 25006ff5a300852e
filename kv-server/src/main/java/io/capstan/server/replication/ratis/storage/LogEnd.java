package io.capstan.server.replication.ratis.storage;

import io.capstan.server.replication.LogPosition;

/**
 * The end of a log.
 *
 * @param last the position of the last entry
 * @param bytes the payload of the last command entry in the last nonempty segment, or empty if that
 *     segment has none
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record LogEnd(LogPosition last, byte[] bytes) {}
