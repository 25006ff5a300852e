package io.capstan.jepsen.workload;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The ways to read a range at one instant. The suffix of an operation's name selects one. */
public enum ScanMethod {
  /** One page of a STRONG scan. */
  PAGE("-by-page"),
  /** Several pages of a held snapshot. */
  SNAPSHOT("-by-snapshot"),
  /** A range read in a read-only transaction. */
  TRANSACTION("-by-txn");

  private final String suffix;

  ScanMethod(String suffix) {
    this.suffix = suffix;
  }

  /** Returns the method that an operation selects, if any. */
  public static Optional<ScanMethod> of(String operation) {
    return Stream.of(values()).filter(method -> operation.endsWith(method.suffix)).findFirst();
  }

  /** Returns the operation that performs a read with this method. */
  String operation(String read) {
    return read + suffix;
  }

  /** Returns the operations that perform a read with each method. */
  static List<String> operations(String read) {
    return Stream.of(values()).map(method -> method.operation(read)).toList();
  }
}
