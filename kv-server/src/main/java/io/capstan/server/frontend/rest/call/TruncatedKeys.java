package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;

/**
 * The detection of keys that a client has truncated at a {@code #}. That character starts a URL's
 * fragment, which is never sent, and it ends every component of a tuple key.
 */
public final class TruncatedKeys {
  private TruncatedKeys() {}

  /**
   * Refuses a URL that ends within a hash tag whose brace is not percent-encoded. Such a URL was
   * not built by an encoder, which would also have protected a {@code #}.
   */
  public static void checkEnd(Target target, String rawPath, String query) {
    String[] last = query.substring(query.lastIndexOf('&') + 1).split("=", 2);
    String name = query.isEmpty() ? "key" : last[0];
    String raw = query.isEmpty() ? rawPath : last[last.length - 1];
    if (Query.KEYS.contains(name) && raw.contains("{")) {
      ByteString key = query.isEmpty() ? target.key() : Query.decode(raw);
      if (endsInTag(key)) {
        throw refusal(name, key, "has an unclosed hash tag");
      }
    }
  }

  /** Returns true if the bytes have an unclosed hash tag, and no {@code #} has arrived intact. */
  public static boolean endsInTag(ByteString key) {
    String text = key.toStringUtf8();
    int open = text.indexOf('{');
    return open >= 0 && text.indexOf('}', open) < 0 && !text.contains("#");
  }

  public static CapstanException refusal(String name, ByteString key, String evidence) {
    return Errors.invalid(
        ("the %1$s %2$s %3$s, so the URL was probably cut: # ends a URL. Send a tuple as %1$s_tuple,"
                + " or write # as %%23. If you mean exactly these bytes, send %1$s_base64=%4$s")
            .formatted(name, Scalars.quoted(key.toStringUtf8()), evidence, Scalars.token(key)));
  }
}
