package io.capstan.client.shell.bulk.load;

import io.capstan.client.shell.bulk.load.LoadProgress.Fate;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The result of one record, in a fixed number of bytes.
 *
 * @param end the file offset after the record
 */
record Outcome(KeyHash key, long end, Fate fate) {
  static final int BYTES = 24;
  private static final List<Fate> FATES = List.of(Fate.values());

  /** The first 128 bits of a key's SHA-256 hash. */
  record KeyHash(long high, long low) {
    static final KeyHash NONE = new KeyHash(0, 0);

    static KeyHash read(ByteBuffer from) {
      return new KeyHash(from.getLong(), from.getLong());
    }
  }

  void write(ByteBuffer to) {
    to.putLong(key.high()).putLong(key.low()).putLong(end << 8 | FATES.indexOf(fate));
  }

  static Outcome read(ByteBuffer from) throws IOException {
    KeyHash key = KeyHash.read(from);
    long last = from.getLong();
    int fate = (int) (last & 0xff);
    if (fate >= FATES.size()) {
      throw new IOException("the journal is corrupt");
    }
    return new Outcome(key, last >>> 8, FATES.get(fate));
  }
}
