package io.capstan.jepsen.workload;

/**
 * The distribution of requests over keys. Few keys are active at a time, to create contention, and
 * each key gets few requests, to keep the linearizability search small.
 *
 * @param keysAtOnce the number of keys that a client uses concurrently
 * @param operationsPerKey the maximum number of requests per key, excluding the final reads
 * @param readShare the fraction of requests that are reads, from 0 to 1
 */
public record Shape(int keysAtOnce, int operationsPerKey, double readShare) {
  /** The number of clients that share a set of keys. */
  static final int CLIENTS_PER_KEY = 5;

  /** The default: four keys at a time, 150 requests per key, half of them reads. */
  public static final Shape USUAL = new Shape(4, 150, 0.5);

  public Shape {
    if (keysAtOnce < 1 || operationsPerKey < CLIENTS_PER_KEY) {
      throw new IllegalArgumentException(
          "%d keys of %d operations; at least 1 of %d are needed"
              .formatted(keysAtOnce, operationsPerKey, CLIENTS_PER_KEY));
    }
    if (!(readShare >= 0 && readShare <= 1)) {
      throw new IllegalArgumentException("a read share of " + readShare + " is not from 0 to 1");
    }
  }

  int operationsPerClient() {
    return operationsPerKey / CLIENTS_PER_KEY;
  }
}
