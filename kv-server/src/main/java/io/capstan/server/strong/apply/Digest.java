package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.server.log.LogPosition;

/**
 * A hash of a replica's contents just after an entry. Healthy replicas have equal digests.
 *
 * @param rows the number of user rows in all keyspaces
 * @param sha256 the hash of the rows, the deduplication table and the applied record
 */
public record Digest(LogPosition position, long rows, ByteString sha256) {}
