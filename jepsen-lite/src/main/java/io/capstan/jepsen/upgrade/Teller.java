package io.capstan.jepsen.upgrade;

import java.util.List;

/** A bank's client in terms of JDK types, so that any release can implement it. Thread-safe. */
public interface Teller extends AutoCloseable {
  /** Moves money in a transaction that reads both accounts. */
  void transfer(byte[] from, byte[] to, long amount);

  /** Reads accounts with one STRONG multi-get. */
  List<Long> balances(List<byte[]> accounts);

  @Override
  void close();
}
