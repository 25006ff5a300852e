package io.capstan.server.strong.raft;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * The private members of Ratis 3.3.0 that Capstan needs, reached by reflection. Ratis has no public
 * API for them. To change a role or a vote, the caller holds the division's monitor, as Ratis does.
 *
 * <p>Every method throws {@link IllegalStateException} if this version of Ratis lacks the method or
 * the call fails.
 */
public final class RatisInternals {
  private RatisInternals() {}

  /**
   * Opens a starting replica's log, which is Ratis's next step after initializing the state
   * machine. The log then keeps the term and vote in the given storage.
   */
  static void openLog(RaftServer.Division replica, RaftStorage storage) {
    set(((Supplier<?>) get(state(replica), "log")).get(), "storage", storage);
  }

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

  /**
   * Makes the replica's next election wait until its vote requests have ended. Ratis then applies
   * its first-election timeout, which is configured to be long, until the candidacy is over.
   */
  public static void awaitAllVotes(RaftServer.Division replica) {
    ((AtomicBoolean) get(replica, "firstElectionSinceStartup")).set(true);
  }

  /** Ends a leadership if no majority has replied within the maximum election timeout. */
  public static void checkLeadership(LeaderState leader) {
    call(leader, "checkLeadership", List.of());
  }

  /** Returns a test for a leadership transfer in progress, during which the log must not grow. */
  static BooleanSupplier transferring(RaftServer.Division replica) {
    var pending = (AtomicReference<?>) get(get(replica, "transferLeadership"), "pending");
    return () -> pending.get() != null;
  }

  /** Returns a follower's last contact, which Ratis publishes only while a leader is known. */
  static Optional<Timestamp> lastContact(RaftServer.Division replica) {
    Object follower = ((AtomicReference<?>) get(get(replica, "role"), "followerState")).get();
    return Optional.ofNullable(follower).map(state -> (Timestamp) get(state, "lastRpcTime"));
  }

  /** Returns a candidate's election, or null. Every change of role ends the election. */
  static @Nullable Object election(RaftServer.Division replica) {
    return ((AtomicReference<?>) get(get(replica, "role"), "leaderElection")).get();
  }

  static Object get(Object target, String name) {
    return getter(target, name).get();
  }

  /** Looks up a field once, for frequent reads. */
  static Supplier<Object> getter(Object target, String name) {
    Field field = field(target.getClass(), name);
    return () -> {
      try {
        return field.get(target);
      } catch (IllegalAccessException e) {
        throw unusable(name, e);
      }
    };
  }

  static void set(Object target, String name, Object value) {
    try {
      field(target.getClass(), name).set(target, value);
    } catch (ReflectiveOperationException e) {
      throw unusable(name, e);
    }
  }

  private static Field field(Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException e) {
      if (type.getSuperclass() == null) {
        throw unusable(name, e);
      }
      return field(type.getSuperclass(), name);
    }
  }

  private static Object state(RaftServer.Division replica) {
    return Objects.requireNonNull(call(replica, "getState", List.of()));
  }

  static @Nullable Object call(
      Object target, String name, List<Class<?>> types, Object... arguments) {
    try {
      Method method = target.getClass().getDeclaredMethod(name, types.toArray(Class<?>[]::new));
      method.setAccessible(true);
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("Ratis failed in " + name, e.getCause());
    } catch (ReflectiveOperationException | RuntimeException e) {
      throw unusable(name, e);
    }
  }

  private static IllegalStateException unusable(String name, Exception cause) {
    return new IllegalStateException("this version of Ratis has no usable " + name, cause);
  }
}
