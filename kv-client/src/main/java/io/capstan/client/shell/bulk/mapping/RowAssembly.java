package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.CommandFailed;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The rules that turn selected fields into a key and a value, in any format.
 *
 * @param separator the text between the components of a composite key
 * @param base64 the components whose fields are decoded
 */
public record RowAssembly(String separator, Set<Component> base64) {
  public static final RowAssembly PLAIN = new RowAssembly("/", Set.of());

  /** A component of a row. */
  public enum Component {
    KEY,
    VALUE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public RowAssembly {
    base64 = Set.copyOf(base64);
    if (separator.isEmpty()) {
      throw CommandFailed.usage("--key-separator is empty", "give text that no key field contains");
    }
  }

  /** Joins the fields. Only the last may contain the separator, so distinct keys stay distinct. */
  public byte[] key(List<byte[]> fields) throws InvalidRecordException {
    byte[] last = decode(Component.KEY, fields.get(fields.size() - 1));
    if (fields.size() == 1) {
      return last;
    }
    var key = new ByteArrayOutputStream();
    byte[] between = separator.getBytes(StandardCharsets.UTF_8);
    for (byte[] field : fields.subList(0, fields.size() - 1)) {
      byte[] component = decode(Component.KEY, field);
      if ((latin(component) + latin(between)).indexOf(latin(between)) < component.length) {
        throw new InvalidRecordException(
            "a key field contains '" + separator + "': give another --key-separator");
      }
      key.writeBytes(component);
      key.writeBytes(between);
    }
    key.writeBytes(last);
    return key.toByteArray();
  }

  public byte[] decode(Component part, byte[] field) throws InvalidRecordException {
    if (!base64.contains(part)) {
      return field;
    }
    // PostgreSQL, MySQL and base64(1) wrap lines, and web applications use the URL alphabet.
    String text =
        latin(field).replace("\n", "").replace("\r", "").replace('-', '+').replace('_', '/');
    try {
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw new InvalidRecordException("the " + part + " is not valid base64");
    }
  }

  /** Returns the options that differ from the defaults, each after a space. */
  public String text() {
    return (separator.equals(PLAIN.separator) ? "" : " --key-separator " + separator)
        + base64.stream().sorted().map(part -> " --base64 " + part).collect(Collectors.joining());
  }

  private static String latin(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
