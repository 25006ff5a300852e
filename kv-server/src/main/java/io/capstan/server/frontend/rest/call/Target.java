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
 * @param key the key, or the name of a consumer
 */
public record Target(String template, String keyspace, ByteString key) {
  public static final String KEYSPACE = "/v1/keyspaces/{keyspace}";
  public static final String CONSUMER = KEYSPACE + "/consumers/{consumer}";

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
      int end = key.indexOf('/');
      return new Target(
          CONSUMER + key.substring(end), keyspace, PercentEncoding.decode(key.substring(0, end)));
    }
    return key == null
        ? new Target(template, keyspace, ByteString.EMPTY)
        : new Target(template + "/{key}", keyspace, PercentEncoding.decode(key));
  }
}
