package io.capstan.jepsen.cluster;

import io.capstan.runtime.Threads;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A group of processes that are killed together, on close or when this JVM exits. After that, none
 * can be started.
 *
 * <p>Thread safety: {@link #add} must be called from one thread. Other methods may be called from
 * any thread, but not concurrently with {@code add}. The shutdown hook may run at any time.
 */
public final class ProcessGroup implements AutoCloseable {
  private static final int TAIL_LINES = 40;

  private final Map<String, ServerProcess> members = new LinkedHashMap<>();
  private final Thread atExit = Threads.daemon("kill-servers", this::retireAll);

  /** Guarded by {@link #members}. */
  private boolean closed;

  public ProcessGroup() {
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /**
   * Adds a process to the group and returns it.
   *
   * @throws IllegalStateException if the group is closed
   */
  public ServerProcess add(ServerProcess process) {
    synchronized (members) {
      if (closed) {
        throw new IllegalStateException(
            process.id() + " cannot be added: the cluster is shutting down");
      }
      members.put(process.id(), process);
    }
    return process;
  }

  public ServerProcess get(String id) {
    ServerProcess process = members.get(id);
    if (process == null) {
      throw new IllegalArgumentException("no node " + id + "; there are " + members.keySet());
    }
    return process;
  }

  /** Returns all processes in insertion order. */
  public Collection<ServerProcess> all() {
    return members.values();
  }

  /** Starts the processes that are not running, without waiting for them to serve requests. */
  public void startAll() {
    members.values().stream().filter(process -> !process.isAlive()).forEach(ServerProcess::start);
  }

  /** Kills all processes simultaneously with SIGKILL, and waits for them to exit. */
  public void killAll() {
    members.values().forEach(ServerProcess::killAtOnce);
    awaitEnds(members.values());
  }

  private void retireAll() {
    List<ServerProcess> all;
    synchronized (members) {
      closed = true;
      all = List.copyOf(members.values());
    }
    all.forEach(ServerProcess::retire);
    awaitEnds(all);
  }

  private static void awaitEnds(Collection<ServerProcess> ending) {
    ending.stream().filter(ServerProcess::isAlive).forEach(ServerProcess::awaitEnd);
  }

  /** Returns the last lines of every process's output, for diagnostics. */
  public String tails() {
    return members.values().stream()
        .map(one -> "--- the last lines of " + one.plan().console() + "\n" + one.tail(TAIL_LINES))
        .collect(Collectors.joining("\n"));
  }

  /** Kills all processes and prevents restarts. */
  @Override
  public void close() {
    retireAll();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException shuttingDown) {
      // The shutdown hook is running or has already run.
    }
  }
}
