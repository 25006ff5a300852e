package io.capstan.sim.strong.model;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * A row's address. Keys that begin with {@code m} or {@code n} are counters; every other value is
 * unique.
 */
public record Key(String keyspace, String name, int slice) implements Comparable<Key> {
  public byte[] bytes() {
    return name.getBytes(UTF_8);
  }

  public boolean isCounter() {
    return name.startsWith("n") || isAccount();
  }

  /** Returns true for a counter of the bank, whose total is always 0. */
  public boolean isAccount() {
    return name.startsWith("m");
  }

  @Override
  public int compareTo(Key other) {
    return keyspace.equals(other.keyspace)
        ? name.compareTo(other.name)
        : keyspace.compareTo(other.keyspace);
  }

  @Override
  public String toString() {
    return keyspace + "/" + name;
  }
}
