package io.capstan.server.frontend.rest.consumers;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.capstan.consumer.ConsumerId;
import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.v1.Change;
import io.capstan.v1.FeedBookmark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The place after the changes of one poll, with all that a node needs to commit it. Clients can
 * forge one, but gain nothing: it only describes writes that are authorized like any others.
 *
 * <p>The text is Base64 of a format byte, the components in order, and a CRC-32C of the preceding
 * bytes. The checksum keeps a damaged position from skipping changes.
 *
 * @param version the version of the instance's share from which the changes were read
 * @param next the share after the changes
 * @param effects keyspaces that already have a {@code writes/} row
 * @param change the only change, without its value, or the default instance if there were several
 */
record PollPosition(
    String store,
    ConsumerId id,
    String instance,
    ByteString version,
    FeedBookmark next,
    List<String> effects,
    Change change) {
  /** Leaves room for the largest share in Base64. */
  static final int TEXT_MAX = 2 * Limits.VALUE_BYTES_MAX;

  static final int EFFECTS_MAX = 64;

  private static final byte FORMAT = 1;

  String text() {
    ByteString.Output bytes = ByteString.newOutput();
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      out.writeRawByte(FORMAT);
      for (String name : List.of(store, id.keyspace(), id.name(), instance)) {
        out.writeStringNoTag(name);
      }
      out.writeBytesNoTag(version);
      out.writeMessageNoTag(next);
      out.writeStringNoTag(String.join(",", effects));
      out.writeMessageNoTag(change);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Scalars.token(withChecksum(bytes.toByteString()));
  }

  /** Parses the text of a position, or throws INVALID_ARGUMENT. */
  static PollPosition parse(String text) {
    ByteString bytes =
        Scalars.decodeBase64(text.length() > TEXT_MAX ? "" : text).orElse(ByteString.EMPTY);
    ByteString content = bytes.substring(0, Math.max(0, bytes.size() - Integer.BYTES));
    if (content.isEmpty() || content.byteAt(0) != FORMAT || !withChecksum(content).equals(bytes)) {
      throw malformed(text);
    }
    try {
      return read(content.substring(1).newCodedInput());
    } catch (IOException | IllegalArgumentException e) {
      throw malformed(text);
    }
  }

  private static PollPosition read(CodedInputStream in) throws IOException {
    String store = in.readString();
    Limits.checkKeyspaceName(store);
    return new PollPosition(
        store,
        new ConsumerId(in.readString(), in.readString()),
        in.readString(),
        in.readBytes(),
        FeedBookmark.parseFrom(in.readBytes()),
        List.of(in.readString().split(",", EFFECTS_MAX)),
        Change.parseFrom(in.readBytes()));
  }

  private static ByteString withChecksum(ByteString content) {
    CRC32C checksum = new CRC32C();
    checksum.update(content.toByteArray());
    byte[] sum = ByteBuffer.allocate(Integer.BYTES).putInt((int) checksum.getValue()).array();
    return content.concat(ByteString.copyFrom(sum));
  }

  private static CapstanException malformed(String text) {
    return Scalars.invalid("position", text, "send it exactly as a poll returned it");
  }

  ByteString shareKey() {
    return ByteString.copyFrom(id.shareKey(instance));
  }
}
