package io.capstan.server.eventual.remote;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.quorum.Confirmation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The codec for the Merkle leaves in a read request, and for their confirmation. */
final class ConfirmationCodec {
  private static final int LEAF_BYTES = 1 + 2 * Long.BYTES;
  private static final Leaf NONE = new Leaf(0, 0, 0);

  private ConfirmationCodec() {}

  static ByteString encode(List<? extends @Nullable Leaf> leaves) {
    ByteBuffer bytes = ByteBuffer.allocate(leaves.size() * LEAF_BYTES);
    for (Leaf each : leaves) {
      Leaf leaf = each == null ? NONE : each;
      bytes.put((byte) leaf.bits()).putLong(leaf.high()).putLong(leaf.low());
    }
    return UnsafeByteOperations.unsafeWrap(bytes.array());
  }

  static ReplicaAnswer.Builder encode(Confirmation<?> response) {
    return ReplicaAnswer.newBuilder()
        .setConfirmed(UnsafeByteOperations.unsafeWrap(response.confirmed().toByteArray()))
        .putAllLeafBits(response.depths());
  }

  /** Returns the leaf of each key of a request, or null for a key without one. */
  static List<@Nullable Leaf> leaves(ReplicaRequest request, int keys) {
    if (request.getLeaves().isEmpty()) {
      return Collections.<@Nullable Leaf>nCopies(keys, null);
    }
    ByteBuffer bytes = request.getLeaves().asReadOnlyByteBuffer();
    if (bytes.remaining() != keys * LEAF_BYTES) {
      throw CapstanException.of(
          Failure.MALFORMED_FRAME, "the numbers of keys and Merkle leaves in a read differ");
    }
    List<@Nullable Leaf> leaves = new ArrayList<>(keys);
    while (bytes.hasRemaining()) {
      Leaf leaf = new Leaf(Byte.toUnsignedInt(bytes.get()), bytes.getLong(), bytes.getLong());
      leaves.add(leaf.bits() == 0 ? null : leaf);
    }
    return leaves;
  }

  static <T> Confirmation<T> decode(ReplicaAnswer answer, T others) {
    return new Confirmation<>(
        BitSet.valueOf(answer.getConfirmed().toByteArray()), answer.getLeafBitsMap(), others);
  }
}
