package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.http.PercentEncoding;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed path. It is split before it is decoded and is never normalized, so a key may contain any
 * bytes.
 *
 * @param template the path with placeholders, as in the OpenAPI document
 * @param key the key, or the name of a consumer or an index
 */
public record Target(String template, String keyspace, ByteString key) {
  public static final String KEYSPACE = "/v1/keyspaces/{keyspace}";
  public static final String CONSUMER = KEYSPACE + "/consumers/{consumer}";
  public static final String INDEX = KEYSPACE + "/indexes/{index}";

  private static final Pattern IN_KEYSPACE =
      Pattern.compile("/v1/keyspaces/([^/]+)(?:(/[^/]+)(?:/(.*))?)?", Pattern.DOTALL);

  public static Target parse(String rawPath) {
    Matcher parts = IN_KEYSPACE.matcher(rawPath);
    if (!parts.matches()) {
      return new Target(rawPath, "", ByteString.EMPTY);
    }
    String keyspace = PercentEncoding.decode(parts.group(1)).toStringUtf8();
    Limits.checkKeyspaceName(keyspace);
    String template = KEYSPACE + Objects.requireNonNullElse(parts.group(2), "");
    String key = parts.group(3);
    if (key != null && template.equals(KEYSPACE + "/consumers") && key.contains("/")) {
      return named(CONSUMER, keyspace, key);
    }
    if (key != null && template.equals(KEYSPACE + "/indexes")) {
      return named(INDEX, keyspace, key);
    }
    return key == null
        ? new Target(template, keyspace, ByteString.EMPTY)
        : new Target(template + "/{key}", keyspace, PercentEncoding.decode(key));
  }

  /** Takes the first segment of the rest of the path as a name, and keeps the others literal. */
  private static Target named(String template, String keyspace, String rest) {
    int end = rest.contains("/") ? rest.indexOf('/') : rest.length();
    return new Target(
        template + rest.substring(end), keyspace, PercentEncoding.decode(rest.substring(0, end)));
  }
}
