package io.capstan.server.frontend.rest.crdt;

import com.google.protobuf.ByteString;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.v1.CrdtValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The causal context of one element or field: the entries that a read observed, and that a keyed
 * update replaces. Its token holds a checksum, the time and the ids, in 64 bits each. A retry can
 * reach a node of another release, so that format must stay readable.
 *
 * @param latestMillis the time of the latest of these entries, or 0 if there is none
 */
record EntryContext(List<Long> ids, long latestMillis) {
  static final String HEADER = "Capstan-Context";

  /** The number of ids that keeps the header under 3 KiB. */
  private static final int IDS_MAX = 256;

  /** Returns the context of the oldest entries, so that removing them uncovers no older value. */
  static EntryContext of(List<CrdtValue.Entry> entries) {
    List<CrdtValue.Entry> oldest =
        entries.stream().sorted(Comparator.comparing(CrdtCall::stamp)).limit(IDS_MAX).toList();
    return new EntryContext(
        oldest.stream().map(CrdtValue.Entry::getId).toList(),
        oldest.isEmpty() ? 0 : CrdtCall.stamp(oldest.get(oldest.size() - 1)).time().millis());
  }

  /** Parses a token, or throws if it is corrupt or belongs to another element or field. */
  static EntryContext parse(String token, CrdtCall crdt, ByteString name) {
    ByteString bytes = Scalars.decodeBase64(token).orElse(ByteString.EMPTY);
    Errors.require(
        bytes.size() >= 2 * Long.BYTES
            && bytes.size() % Long.BYTES == 0
            && bytes.startsWith(checksum(bytes.substring(Long.BYTES), crdt, name)),
        HEADER + " is not from a GET of this element or field; send it exactly as it was received");
    ByteBuffer content = bytes.substring(Long.BYTES).asReadOnlyByteBuffer();
    long latestMillis = content.getLong();
    List<Long> ids = new ArrayList<>();
    while (content.hasRemaining()) {
      ids.add(content.getLong());
    }
    return new EntryContext(ids, latestMillis);
  }

  String token(CrdtCall crdt, ByteString name) {
    ByteBuffer buffer = ByteBuffer.allocate((1 + ids.size()) * Long.BYTES).putLong(latestMillis);
    ids.forEach(buffer::putLong);
    ByteString content = ByteString.copyFrom(buffer.flip());
    return Scalars.token(checksum(content, crdt, name).concat(content));
  }

  private static ByteString checksum(ByteString content, CrdtCall crdt, ByteString name) {
    ByteString owner = PartKey.prefix(crdt.key().key(), crdt.key().kind(), name);
    long hash =
        Token.of(owner.concat(content).toByteArray()) + crdt.call().keyspace().getIncarnation();
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, hash));
  }
}
