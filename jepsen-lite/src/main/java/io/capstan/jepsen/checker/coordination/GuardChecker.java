package io.capstan.jepsen.checker.coordination;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The checker of writes that a lock guards: none may commit after a higher token was issued. A
 * write has the token that its process last acquired on the key, and a unique value. It committed
 * if it was acknowledged, or if a read returned its value. Immutable.
 */
public final class GuardChecker {
  public static final String LOCK = "lock";
  public static final String WRITE = "write-guarded";
  public static final String READ = "read-guarded";

  private record Holder(int process, String key) {}

  private final List<Operation> writes = new ArrayList<>();
  private final Set<String> valuesRead = new HashSet<>();

  /** The acquisition that had superseded a write's token before the write began. */
  private final Map<Operation, Operation> takeovers = new HashMap<>();

  /** Creates a checker of operations that are in invocation order. */
  public GuardChecker(List<Operation> operations) {
    Map<Holder, Long> tokens = new HashMap<>();
    Map<String, NavigableMap<Long, Operation>> acquisitions = new HashMap<>();
    for (Operation one : operations) {
      String verb = one.invoke().operation();
      Holder holder = new Holder(one.invoke().process(), one.invoke().key());
      var ofKey = acquisitions.computeIfAbsent(holder.key(), added -> new TreeMap<>());
      Long token = tokens.get(holder);
      if (verb.equals(LOCK) && one.acknowledged()) {
        long issued = Long.parseLong(String.valueOf(one.end().value()));
        tokens.put(holder, issued);
        ofKey.put(issued, one);
      } else if (verb.equals(READ) && one.acknowledged()) {
        valuesRead.add(String.valueOf(one.end().value()));
      } else if (verb.equals(WRITE) && token != null) {
        writes.add(one);
        ofKey.tailMap(token, false).values().stream()
            .filter(lock -> lock.finish() < one.start())
            .findFirst()
            .ifPresent(lock -> takeovers.put(one, lock));
      }
    }
  }

  /** Returns true for a write that began after a higher token than its own was issued. */
  public boolean isLate(Operation write) {
    return takeovers.containsKey(write);
  }

  /** Checks that no late write committed, and no write that was refused. */
  public Verdict check() {
    Tally tally = new Tally("guarded writes");
    for (Operation write : writes) {
      boolean read = valuesRead.contains(String.valueOf(write.invoke().value()));
      if (isLate(write)) {
        tally.record(
            write.acknowledged() || read, write + " committed after " + takeovers.get(write));
      } else {
        tally.record(
            read && !write.acknowledged() && !write.unknown(), write + ", but its value was read");
      }
    }
    return tally.verdict();
  }
}
