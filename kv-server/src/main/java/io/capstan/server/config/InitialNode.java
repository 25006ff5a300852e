package io.capstan.server.config;

/** One of the nodes that bootstrap a new cluster, with the address at which peers reach it. */
public record InitialNode(String id, HostPort address) {
  /** Parses {@code id=host:port}, or throws {@link IllegalArgumentException}. */
  static InitialNode parse(String text) {
    int equals = text.indexOf('=');
    if (equals < 1) {
      throw new IllegalArgumentException("\"" + text + "\" has no id");
    }
    String id = ValueTypes.name().parse(text.substring(0, equals));
    return new InitialNode(id, HostPort.parse(text.substring(equals + 1)));
  }
}
