package io.capstan.jepsen.workload;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A workload's generator of a client's next operation and value. Stateless. */
interface OperationGenerator {
  /** An operation and its value, without a key or node. */
  record Words(String operation, @Nullable String value) {}

  Words draw(Client client, String key);

  /** Returns a read at the lane's default level. */
  static Words read(String verb) {
    return new Words(verb, null);
  }

  /** Returns a mix of reads and of the given mutation, each with a unique value. */
  private static OperationGenerator readsAnd(String read, String change) {
    return (client, key) ->
        client.choosesRead() ? read(read) : new Words(change, client.nextValue());
  }

  static OperationGenerator register() {
    return readsAnd("read", "write");
  }

  static OperationGenerator set() {
    return readsAnd("read", "add");
  }

  static OperationGenerator list() {
    return readsAnd("read", "append");
  }

  static OperationGenerator batch() {
    return readsAnd("read-all", "write-all");
  }

  /**
   * Returns a mix of reads, writes and compare-and-sets. A client expects its own last write, which
   * is often still current.
   */
  static OperationGenerator compareAndSet() {
    return (client, key) -> {
      String own = client.lastWritten(key);
      if (client.choosesRead()) {
        return read("read");
      } else if (own == null || client.onceIn(2)) {
        return new Words("write", client.valueFor(key));
      }
      return new Words("cas", "[" + own + " " + client.valueFor(key) + "]");
    };
  }

  /**
   * Returns a mix of reads and increments. Deltas vary from 1 to 4, so that a duplicate is rarely
   * mistaken for another increment.
   */
  static OperationGenerator counter() {
    List<String> steps = List.of("1", "2", "3", "4");
    return (client, key) ->
        client.choosesRead() ? read("read") : new Words("increment", client.anyOf(steps));
  }

  static OperationGenerator delete() {
    return (client, key) -> {
      if (client.choosesRead()) {
        return read("read");
      }
      return client.onceIn(3) ? new Words("delete", null) : new Words("write", client.nextValue());
    };
  }

  static OperationGenerator mixed() {
    return (client, key) ->
        client.choosesRead()
            ? new Words("read", client.anyOf(Lane.LEVELS))
            : new Words("write", client.nextValue());
  }
}
