package io.capstan.client.shell.interactive;

/** The mutable settings of a shell. Thread-safe. */
final class ShellSettings {
  /** The level value that selects each keyspace's default level. */
  static final String KEYSPACE_LEVEL = "";

  private volatile String keyspace;
  private volatile String level = KEYSPACE_LEVEL;
  private volatile boolean receipt;
  private volatile boolean timing;
  private volatile boolean ended;

  ShellSettings(String keyspace, boolean timing) {
    this.keyspace = keyspace;
    this.timing = timing;
  }

  String keyspace() {
    return keyspace;
  }

  void use(String other) {
    keyspace = other;
  }

  /** Returns the level in {@code --level} syntax, or {@link #KEYSPACE_LEVEL}. */
  String level() {
    return level;
  }

  void setLevel(String other) {
    level = other;
  }

  boolean receipt() {
    return receipt;
  }

  void setReceipt(boolean shown) {
    receipt = shown;
  }

  boolean timing() {
    return timing;
  }

  void setTiming(boolean shown) {
    timing = shown;
  }

  /** Returns true if the user has asked to exit. */
  boolean ended() {
    return ended;
  }

  void end() {
    ended = true;
  }
}
