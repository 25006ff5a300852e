package io.capstan.client.session;

import com.google.protobuf.ByteString;
import io.capstan.session.SessionToken;
import org.jspecify.annotations.Nullable;

/**
 * A parser that remembers the latest token fragment, which a pack's sessions share. Thread-safe.
 */
public final class FragmentParser {
  private volatile @Nullable Parsed latest;

  private record Parsed(ByteString bytes, SessionToken token) {}

  SessionToken parse(ByteString bytes) {
    Parsed parsed = latest;
    if (parsed == null || !parsed.bytes().equals(bytes)) {
      parsed = new Parsed(bytes, SessionToken.parse(bytes.toByteArray()));
      latest = parsed;
    }
    return parsed.token();
  }
}
