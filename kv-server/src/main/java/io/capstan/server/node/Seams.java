package io.capstan.server.node;

import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.storage.files.FileOps;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/**
 * The environment of a node, which tests can replace.
 *
 * @param random the source of identities and nonces; thread-safe
 * @param files all disk access except that of RocksDB and Raft
 * @param substitutes overrides for components on which the node's guarantees depend
 */
public record Seams(
    Ticker ticker,
    Timers timers,
    InstantSource clock,
    RandomGenerator random,
    FileOps files,
    long pid,
    Substitutes substitutes) {
  /** Returns the real environment, without substitutes. */
  public static Seams system() {
    return new Seams(
        Ticker.system(),
        Timers.system(),
        Clocks.system(),
        Randoms.system(),
        FileOps.system(),
        ProcessHandle.current().pid(),
        Substitutes.NONE);
  }

  public Seams withTicker(Ticker other) {
    return new Seams(other, timers, clock, random, files, pid, substitutes);
  }

  public Seams withTimers(Timers other) {
    return new Seams(ticker, other, clock, random, files, pid, substitutes);
  }

  public Seams withClock(InstantSource other) {
    return new Seams(ticker, timers, other, random, files, pid, substitutes);
  }

  public Seams withFiles(FileOps other) {
    return new Seams(ticker, timers, clock, random, other, pid, substitutes);
  }

  /** Returns a copy that applies the given substitutes on top of the existing ones. */
  public Seams with(Substitutes more) {
    return new Seams(ticker, timers, clock, random, files, pid, substitutes.andThen(more));
  }
}
