package io.capstan.client.transport;

import com.google.protobuf.ByteString;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestId;
import io.capstan.v1.SliceRange;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The header of one attempt. The fields that vary between operations are kept apart from the shared
 * ones, so that a pack needs only one header message.
 *
 * @param shared all other fields
 * @param shard the STRONG shard, or {@link #NO_SHARD}
 * @param session the floor of a read, or empty
 * @param stamp the stamp of an EVENTUAL write, or empty
 * @param requestId the id of a STRONG write
 */
public record AttemptHeader(
    OperationHeader shared,
    int shard,
    @Nullable SliceRange slices,
    ByteString session,
    ByteString stamp,
    @Nullable RequestId requestId) {
  public static final int NO_SHARD = -1;

  /** The maximum size of the shard, slices and request id, and of all tags and lengths. */
  private static final int FIXED_BYTES_MAX = 80;

  /** Returns the header of an operation that is not packed. */
  public OperationHeader toProto() {
    OperationHeader.Builder header = routed().setSession(session).setStamp(stamp);
    return (requestId == null ? header : header.setRequestId(requestId)).build();
  }

  /** Returns the shared fields with the shard and its slices. */
  OperationHeader.Builder routed() {
    OperationHeader.Builder header = shared.toBuilder();
    if (shard != NO_SHARD) {
      header.setShard(shard);
    }
    return slices == null ? header : header.setSlices(slices);
  }

  boolean hasShardOf(AttemptHeader other) {
    return shard == other.shard && Objects.equals(slices, other.slices);
  }

  /** Returns an upper bound on the serialized size. */
  int bytes() {
    return shared.getSerializedSize() + session.size() + stamp.size() + FIXED_BYTES_MAX;
  }
}
