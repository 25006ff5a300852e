package io.capstan.client.shell.bulk.mapping;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import io.capstan.client.shell.bulk.input.JsonSyntax;
import io.capstan.client.shell.bulk.input.Position;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The structure of the beginning of a JSON file. It is empty for any other file.
 *
 * @param paths the members in file order, as in {@code kvs[].key}; the elements of a top-level
 *     array count as documents
 * @param base64Values false if a top-level member {@code value} is neither null nor padded base64
 */
public record JsonShape(List<String> paths, boolean base64Values) {
  private static final int TOKENS_MAX = 5000;
  private static final int BYTES_MAX = 16 << 20;
  private static final int DEPTH_MAX = 6;
  private static final int PATH_CHARS_MAX = 500;
  private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]*+={0,2}");

  public static JsonShape of(FileChannel file, Position start) throws IOException {
    Set<String> paths = new LinkedHashSet<>();
    boolean base64 = true;
    try (JsonParser parser = JsonSyntax.lenient(file, start.offset())) {
      for (int i = 0;
          i < TOKENS_MAX
              && parser.currentLocation().getByteOffset() < BYTES_MAX
              && parser.nextToken() != null;
          i++) {
        if (parser.hasToken(JsonToken.FIELD_NAME)
            && parser.getParsingContext().getNestingDepth() <= DEPTH_MAX) {
          String path = pathOf(parser.getParsingContext());
          paths.add(path.substring(0, Math.min(path.length(), PATH_CHARS_MAX)));
          base64 &=
              !path.equalsIgnoreCase("value")
                  || isBase64OrNull(parser.nextToken(), parser.getText());
        }
      }
    } catch (JsonProcessingException e) {
      // The shape covers the text before the error, which the record reader reports.
    }
    return new JsonShape(List.copyOf(paths), base64);
  }

  private static boolean isBase64OrNull(JsonToken kind, String text) {
    return kind == JsonToken.VALUE_NULL || (kind == JsonToken.VALUE_STRING && isPaddedBase64(text));
  }

  public static boolean isPaddedBase64(String text) {
    return text.length() % 4 == 0 && BASE64.matcher(text).matches();
  }

  private static String pathOf(JsonStreamContext context) {
    if (context.inRoot()) {
      return "";
    }
    String parent = pathOf(context.getParent());
    if (context.inArray()) {
      return parent.isEmpty() ? "" : parent + "[]";
    }
    return (parent.isEmpty() ? "" : parent + ".") + context.getCurrentName();
  }

  public boolean has(String... members) {
    return paths.containsAll(List.of(members));
  }

  boolean hasMatch(String regex) {
    return paths.stream().anyMatch(Pattern.compile(regex).asMatchPredicate());
  }
}
