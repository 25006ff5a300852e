package io.capstan.server.replication.ratis;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * The package-private methods of Ratis 3.3.0 that elections need, called by reflection. Ratis has
 * no public API for them. The caller holds the division's monitor, as Ratis does.
 *
 * <p>Every method throws {@link IllegalStateException} if this version of Ratis lacks the method or
 * the call fails.
 */
public final class RatisInternals {
  private RatisInternals() {}

  /** Starts an election, beginning with the pre-vote phase. */
  static void changeToCandidate(RaftServer.Division replica) {
    boolean skipPreVote = false;
    call(replica, "changeToCandidate", List.of(boolean.class), skipPreVote);
  }

  /** Returns the peer that the replica has voted for in its current term, or null. */
  public static @Nullable RaftPeerId votedFor(RaftServer.Division replica) {
    return (RaftPeerId) call(state(replica), "getVotedFor", List.of());
  }

  /** Enters a term as a follower, and persists a vote in that term. */
  public static void grantVote(RaftServer.Division replica, long term, RaftPeerId candidate) {
    boolean allowListener = false;
    call(
        replica,
        "changeToFollowerAndPersistMetadata",
        List.of(long.class, boolean.class, Object.class),
        term,
        allowListener,
        "candidate:" + candidate);
    Object state = state(replica);
    call(state, "grantVote", List.of(RaftPeerId.class), candidate);
    call(state, "persistMetadata", List.of());
  }

  private static Object state(RaftServer.Division replica) {
    return Objects.requireNonNull(call(replica, "getState", List.of()));
  }

  private static @Nullable Object call(
      Object target, String name, List<Class<?>> types, Object... arguments) {
    try {
      Method method = target.getClass().getDeclaredMethod(name, types.toArray(Class<?>[]::new));
      method.setAccessible(true);
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("Ratis failed in " + name, e.getCause());
    } catch (ReflectiveOperationException | RuntimeException e) {
      throw new IllegalStateException("this version of Ratis has no usable " + name, e);
    }
  }
}
