package io.capstan.etcd.extreme;

import java.util.List;

/** An HTTP route, with the names of its query parameters and of the JSON fields in its body. */
public record HttpRoute(
    String method, String template, List<String> parameters, List<String> fields) {
  static HttpRoute page(String path) {
    return new HttpRoute("GET", path, List.of(), List.of());
  }

  boolean isCrdt() {
    return template.matches(".*/(counters|sets|maps)/.*");
  }

  boolean isKeyspace() {
    return template.endsWith("/{keyspace}");
  }

  boolean takesJson() {
    return isKeyspace()
        ? method.equals("PUT")
        : method.equals("POST") && !template.matches("/v1/.*\\{key}");
  }

  /** Returns true if a successful response may never end. */
  boolean isLongLived() {
    return template.matches(".*/(watch|observe|lock|campaign)");
  }
}
