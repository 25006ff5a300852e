package io.capstan.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The identity of a named consumer, and the keys of its rows, which share a hash tag. */
public record ConsumerId(String keyspace, String name) {
  public static final String DEFAULT_STORE = "capstan-consumers";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

  /** Matches a key. The groups are the keyspace, name, kind of row, and instance or slice. */
  static final Pattern KEY =
      Pattern.compile("\\{([a-z0-9_-]+)/(" + NAME + ")}(?:(share|alive|failure|error)/(\\w+))?");

  public ConsumerId {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a consumer's name has 1 to 100 ASCII letters, digits, '.', '_' and '-', and starts with a letter or digit");
    }
  }

  /** Returns the consumer whose record has a key, or empty for any other key. */
  public static Optional<ConsumerId> ofRecordKey(byte[] key) {
    Matcher parts = KEY.matcher(new String(key, UTF_8));
    return parts.matches() && parts.group(3) == null
        ? Optional.of(new ConsumerId(parts.group(1), parts.group(2)))
        : Optional.empty();
  }

  /** Returns the start of the keys of all consumers of a keyspace. */
  public static byte[] prefixOf(String keyspace) {
    return ("{" + keyspace + "/").getBytes(UTF_8);
  }

  /** Returns the key of the record, which is also the prefix of the other rows. */
  public byte[] recordKey() {
    return key("");
  }

  public byte[] shareKey(String instance) {
    return key("share/" + instance);
  }

  public byte[] heartbeatKey(String instance) {
    return key("alive/" + instance);
  }

  public byte[] failurePrefix() {
    return key("failure/");
  }

  public byte[] failureKey(int slice) {
    return key("failure/" + slice);
  }

  public byte[] errorKey(String instance) {
    return key("error/" + instance);
  }

  private byte[] key(String suffix) {
    return ("{" + keyspace + "/" + name + "}" + suffix).getBytes(UTF_8);
  }

  @Override
  public String toString() {
    return "consumer '" + name + "' of keyspace '" + keyspace + "'";
  }
}
