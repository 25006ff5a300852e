package io.capstan.server.strong.raft;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * A guard that lets an election change the replica's term, vote and role only under the division's
 * lock, and only while it is the replica's current election (elections.md R3).
 *
 * <p>An election in Ratis 3.3.0 locks its own adapter of the division, which excludes no other
 * thread. The guard is a proxy of that adapter, whose interface is not public. Thread-safe.
 */
public final class ElectionGuard implements InvocationHandler {
  private static final Set<String> TRANSITIONS =
      Set.of("initElection", "changeToLeader", "rejected");

  private final RaftServer.Division replica;
  private final Object election;
  private final Object adapter;

  private ElectionGuard(RaftServer.Division replica, Object election, Object adapter) {
    this.replica = replica;
    this.election = election;
    this.adapter = adapter;
  }

  /** Guards the replica's current election, if any. Must be called before it receives a reply. */
  public static void install(RaftServer.Division replica) {
    Object election = RatisInternals.election(replica);
    if (election == null) {
      return;
    }
    Object adapter = RatisInternals.get(election, "server");
    Class<?> type = adapter.getClass();
    if (!Proxy.isProxyClass(type)) {
      var guard = new ElectionGuard(replica, election, adapter);
      RatisInternals.set(
          election,
          "server",
          Proxy.newProxyInstance(type.getClassLoader(), type.getInterfaces(), guard));
    }
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    if (!TRANSITIONS.contains(method.getName())) {
      return forward(method, arguments);
    }
    synchronized (replica) {
      if (!election.equals(RatisInternals.election(replica))) {
        // Ratis ignores the failure of an election that it has shut down.
        throw new IllegalStateException("the election has ended");
      }
      return forward(method, arguments);
    }
  }

  private @Nullable Object forward(Method method, Object @Nullable [] arguments) throws Throwable {
    try {
      method.setAccessible(true);
      return method.invoke(adapter, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }
}
