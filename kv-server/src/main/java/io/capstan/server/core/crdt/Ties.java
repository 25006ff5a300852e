package io.capstan.server.core.crdt;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

/** The tie-break between two copies of one item, which differ only if their writer is faulty. */
final class Ties {
  private Ties() {}

  /** Returns the message whose serialized bytes sort last, so that all replicas choose alike. */
  static <M extends Message> M greater(M a, M b) {
    return a.equals(b) || compare(a.toByteString(), b.toByteString()) > 0 ? a : b;
  }

  static int compare(ByteString a, ByteString b) {
    return ByteString.unsignedLexicographicalComparator().compare(a, b);
  }
}
