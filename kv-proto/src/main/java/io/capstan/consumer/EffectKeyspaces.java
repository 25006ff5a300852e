package io.capstan.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;

/**
 * The empty rows that name the keyspaces which a consumer's transactions write. They tell a restore
 * which keyspaces must return to the same time as the bookmark.
 */
public final class EffectKeyspaces {
  private EffectKeyspaces() {}

  /** Returns the key of the row for a keyspace, or with an empty name the prefix of all. */
  public static byte[] key(ConsumerId id, String keyspace) {
    return (new String(id.recordKey(), UTF_8) + "writes/" + keyspace).getBytes(UTF_8);
  }

  /** Returns the keyspace that a row names, or empty for the consumer's other rows. */
  public static Optional<String> nameIn(ConsumerId id, byte[] key) {
    String prefix = new String(key(id, ""), UTF_8);
    return Optional.of(new String(key, UTF_8))
        .filter(text -> text.startsWith(prefix))
        .map(text -> text.substring(prefix.length()));
  }
}
