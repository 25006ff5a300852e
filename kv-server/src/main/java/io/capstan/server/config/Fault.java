package io.capstan.server.config;

/** A fault to inject in Capstan's own tests, written as {@code name} or {@code name=argument}. */
public record Fault(String name, String argument) {
  public Fault {
    if (name.isEmpty()) {
      throw new IllegalArgumentException("a fault must have a name");
    }
  }

  static Fault parse(String text) {
    String[] parts = text.split("=", 2);
    return new Fault(parts[0].strip(), parts.length == 1 ? "" : parts[1].strip());
  }
}
