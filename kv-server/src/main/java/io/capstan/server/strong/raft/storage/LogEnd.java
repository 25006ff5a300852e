package io.capstan.server.strong.raft.storage;

import io.capstan.server.log.LogPosition;

/**
 * The end of a log.
 *
 * @param last the position of the last entry
 * @param bytes the payload of the last command entry in the last nonempty segment, or empty if that
 *     segment has none
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record LogEnd(LogPosition last, byte[] bytes) {}
