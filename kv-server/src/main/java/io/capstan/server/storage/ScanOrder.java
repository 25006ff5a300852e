package io.capstan.server.storage;

import com.google.protobuf.ByteString;
import java.util.Comparator;

/** The direction of a range scan. Keys are compared as unsigned bytes. */
public enum ScanOrder {
  FORWARD,
  REVERSE;

  /** Returns a comparator that sorts keys in scan order. */
  public Comparator<ByteString> comparator() {
    Comparator<ByteString> forward = ByteString.unsignedLexicographicalComparator();
    return this == FORWARD ? forward : forward.reversed();
  }
}
