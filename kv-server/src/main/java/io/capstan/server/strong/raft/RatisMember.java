package io.capstan.server.strong.raft;

import static io.capstan.server.strong.raft.RatisHook.APPLIER_SIGNAL;
import static io.capstan.server.strong.raft.RatisHook.BACKLOG_EVICTION;
import static io.capstan.server.strong.raft.RatisHook.CANDIDACY;
import static io.capstan.server.strong.raft.RatisHook.CHECKSUM;
import static io.capstan.server.strong.raft.RatisHook.ELECTION_GUARD;
import static io.capstan.server.strong.raft.RatisHook.EVICTOR_EXIT;
import static io.capstan.server.strong.raft.RatisHook.INLINE_APPEND;
import static io.capstan.server.strong.raft.RatisHook.INLINE_COMMIT;
import static io.capstan.server.strong.raft.RatisHook.INLINE_REPLY;
import static io.capstan.server.strong.raft.RatisHook.LEADERSHIP_CHECK;
import static io.capstan.server.strong.raft.RatisHook.LOG_CACHE;
import static io.capstan.server.strong.raft.RatisHook.SEGMENT_SYNC;
import static io.capstan.server.strong.raft.RatisHook.TERM_FILE;
import static io.capstan.server.strong.raft.RatisHook.TRANSFER_CHECK;
import static io.capstan.server.strong.raft.RatisHook.VOTE_REQUESTS;
import static io.capstan.server.strong.raft.RatisHook.VOTE_TIMEOUT;
import static io.capstan.server.strong.raft.RatisHook.WRITER_EXIT;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * The table of all fields and methods that Capstan uses although Ratis does not export them, and
 * the server's only use of reflection. A row gives the class, the declaration with erased and
 * simple type names, and the hooks that need the member.
 *
 * <p>All rows are resolved together, without initializing any class of Ratis. {@link
 * RatisInternals#requireSupported} reports those that are missing; to use one throws {@link
 * IllegalStateException}, as does a call that fails. Thread-safe.
 */
@SuppressWarnings("ImmutableEnumChecker") // the constructor makes the last change to each field
enum RatisMember {
  // The division, which is one replica of one group.
  STATE(In.DIVISION, "ServerState state", TERM_FILE, VOTE_REQUESTS),
  ROLE(In.DIVISION, "RoleInfo role", ELECTION_GUARD, CANDIDACY),
  FIRST_ELECTION(In.DIVISION, "AtomicBoolean firstElectionSinceStartup", VOTE_TIMEOUT),
  TRANSFER(In.DIVISION, "TransferLeadership transferLeadership", TRANSFER_CHECK),
  TRANSACTIONS(In.DIVISION, "TransactionManager transactionManager", BACKLOG_EVICTION),
  SERVER_EXECUTOR(In.DIVISION, "ExecutorService serverExecutor", INLINE_REPLY),
  CHANGE_TO_CANDIDATE(In.DIVISION, "void changeToCandidate(boolean)", CANDIDACY),
  CHANGE_TO_FOLLOWER(
      In.DIVISION,
      "CompletableFuture changeToFollowerAndPersistMetadata(long, boolean, Object)",
      VOTE_REQUESTS),
  LOG_SUPPLIER(In.STATE, "MemoizedSupplier log", TERM_FILE),
  UPDATER_SUPPLIER(In.STATE, "MemoizedSupplier stateMachineUpdater", APPLIER_SIGNAL, INLINE_COMMIT),
  VOTED_FOR(In.STATE, "RaftPeerId getVotedFor()", VOTE_REQUESTS),
  GRANT_VOTE(In.STATE, "void grantVote(RaftPeerId)", VOTE_REQUESTS),
  PERSIST_VOTE(In.STATE, "void persistMetadata()", VOTE_REQUESTS),
  PENDING_TRANSFER("server.impl.TransferLeadership", "AtomicReference pending", TRANSFER_CHECK),
  CONTEXTS("server.impl.TransactionManager", "ConcurrentMap contexts", BACKLOG_EVICTION),
  UPDATER_SIGNAL(
      "server.impl.StateMachineUpdater",
      "AwaitForSignal awaitForSignal",
      APPLIER_SIGNAL,
      INLINE_COMMIT),

  // The roles.
  FOLLOWER(In.ROLE, "AtomicReference followerState", CANDIDACY),
  LAST_CONTACT("server.impl.FollowerState", "Timestamp lastRpcTime", CANDIDACY),
  ELECTION(In.ROLE, "AtomicReference leaderElection", ELECTION_GUARD),
  ELECTION_ADAPTER("server.impl.LeaderElection", "ServerInterface server", ELECTION_GUARD),
  ELECTION_BEGUN(In.ADAPTER, "ConfAndTerm initElection(Phase)", ELECTION_GUARD),
  ELECTION_WON(In.ADAPTER, "void changeToLeader()", ELECTION_GUARD),
  ELECTION_LOST(In.ADAPTER, "void rejected(long, ResultAndTerm)", ELECTION_GUARD),
  CHECK_LEADERSHIP(In.LEADER, "boolean checkLeadership()", LEADERSHIP_CHECK),
  COMMIT_EVENT(In.LEADER, "StateUpdateEvent updateCommitEvent", INLINE_COMMIT),
  LEADER_EVENTS(In.LEADER, "EventQueue eventQueue", INLINE_COMMIT),
  EVENT_QUEUE("server.impl.LeaderStateImpl$EventQueue", "BlockingQueue queue", INLINE_COMMIT),

  // The log and its writer.
  LOG_LOCK(
      "server.raftlog.RaftLogBase",
      "ReentrantReadWriteLock lock",
      INLINE_APPEND,
      INLINE_REPLY,
      INLINE_COMMIT),
  LOG_STORAGE(In.LOG, "RaftStorage storage", TERM_FILE),
  LOG_SEGMENT_SIZE(In.LOG, "long segmentMaxSize", LOG_CACHE),
  LOG_WRITER(In.LOG, "SegmentedRaftLogWorker fileLogWorker", SEGMENT_SYNC, WRITER_EXIT, LOG_CACHE),
  WRITER_SEGMENT_SIZE(In.WRITER, "long segmentMaxSize", LOG_CACHE),
  EVICTABLE_INDEX(In.WRITER, "RaftLogIndex safeCacheEvictIndex", LOG_CACHE, BACKLOG_EVICTION),
  WRITER_QUEUE(In.WRITER, "DataBlockingQueue queue", INLINE_APPEND, INLINE_REPLY, INLINE_COMMIT),
  WRITER_STREAM(In.WRITER, "SegmentedRaftLogOutputStream out", SEGMENT_SYNC),
  STREAM_BUFFER(In.STREAM, "BufferedWriteChannel out", SEGMENT_SYNC),
  STREAM_CHECKSUM(In.STREAM, "PureJavaCrc32C checksum", CHECKSUM),
  BUFFER_FILE(
      "server.raftlog.segmented.BufferedWriteChannel", "FileChannel fileChannel", SEGMENT_SYNC),

  // The log's cache.
  CACHE(In.LOG, "SegmentedRaftLogCache cache", LOG_CACHE),
  EVICTOR(In.LOG, "AwaitToRun cacheEviction", EVICTOR_EXIT),
  OPEN_SEGMENT(In.CACHE, "LogSegment getOpenSegment()", LOG_CACHE),
  CLOSED_SEGMENTS(In.CACHE, "LogSegmentList closedSegments", LOG_CACHE),
  SEGMENT_LIST(
      "server.raftlog.segmented.SegmentedRaftLogCache$LogSegmentList", "List segments", LOG_CACHE),
  SEGMENT_START(In.SEGMENT, "long getStartIndex()", LOG_CACHE),
  SEGMENT_END(In.SEGMENT, "long getEndIndex()", LOG_CACHE),
  SEGMENT_ENTRIES(In.SEGMENT, "int numOfEntries()", LOG_CACHE),
  SEGMENT_FILE_BYTES(In.SEGMENT, "long getTotalFileSize()", LOG_CACHE),
  SEGMENT_CACHED_BYTES(In.SEGMENT, "long getTotalCacheSize()", LOG_CACHE),
  EVICT_SEGMENT(In.SEGMENT, "void evictCache()", LOG_CACHE);

  /** The classes of several rows, relative to Ratis's root package. */
  private static final class In {
    static final String DIVISION = "server.impl.RaftServerImpl";
    static final String STATE = "server.impl.ServerState";
    static final String ROLE = "server.impl.RoleInfo";
    static final String ADAPTER = "server.impl.LeaderElection$ServerInterface";
    static final String LEADER = "server.impl.LeaderStateImpl";
    static final String LOG = "server.raftlog.segmented.SegmentedRaftLog";
    static final String WRITER = "server.raftlog.segmented.SegmentedRaftLogWorker";
    static final String STREAM = "server.raftlog.segmented.SegmentedRaftLogOutputStream";
    static final String CACHE = "server.raftlog.segmented.SegmentedRaftLogCache";
    static final String SEGMENT = "server.raftlog.segmented.LogSegment";
  }

  /** Code that runs in place of a call, and decides whether to make it. */
  interface Interceptor {
    @Nullable Object around(Callable<@Nullable Object> call) throws Exception;
  }

  private final String owner;
  private final String declaration;
  private final Set<RatisHook> hooks;
  private final @Nullable AccessibleObject member;

  RatisMember(String owner, String declaration, RatisHook hook, RatisHook... others) {
    this.owner = "org.apache.ratis.".concat(owner);
    this.declaration = declaration;
    this.hooks = EnumSet.of(hook, others);
    this.member = resolve(this.owner, declaration);
  }

  private static @Nullable AccessibleObject resolve(String owner, String declaration) {
    try {
      boolean initialize = false;
      Class<?> type = Class.forName(owner, initialize, RatisMember.class.getClassLoader());
      AccessibleObject found =
          declaration.endsWith(")") ? method(type, declaration) : field(type, declaration);
      return found != null && found.trySetAccessible() ? found : null;
    } catch (ReflectiveOperationException | LinkageError missing) {
      return null;
    }
  }

  private static @Nullable Field field(Class<?> type, String declaration)
      throws NoSuchFieldException {
    Field field = type.getDeclaredField(nameIn(declaration));
    return field.getType().getSimpleName().equals(typeIn(declaration)) ? field : null;
  }

  private static @Nullable Method method(Class<?> type, String declaration) {
    String name = nameIn(declaration);
    for (Method method : type.getDeclaredMethods()) {
      if (method.getName().equals(name)
          && method.getReturnType().getSimpleName().equals(typeIn(declaration))
          && declaration.endsWith(parameters(method))) {
        return method;
      }
    }
    return null;
  }

  private static String parameters(Method method) {
    StringJoiner list = new StringJoiner(", ", "(", ")");
    for (Class<?> parameter : method.getParameterTypes()) {
      list.add(parameter.getSimpleName());
    }
    return list.toString();
  }

  private static String typeIn(String declaration) {
    return declaration.substring(0, declaration.indexOf(' '));
  }

  private static String nameIn(String declaration) {
    int end = declaration.endsWith(")") ? declaration.indexOf('(') : declaration.length();
    return declaration.substring(declaration.indexOf(' ') + 1, end);
  }

  String memberName() {
    return nameIn(declaration);
  }

  String typeName() {
    return typeIn(declaration);
  }

  Set<RatisHook> hooks() {
    return hooks;
  }

  /** Returns true if Ratis lacks this member, and a hook that is switched on needs it. */
  boolean isMissing() {
    return member == null && hooks.stream().anyMatch(RatisHook::isOn);
  }

  String describe() {
    return "'%s' in %s (for %s)".formatted(declaration, owner, RatisHook.labels(hooks));
  }

  Object get(Object target) {
    try {
      return ((Field) resolved()).get(target);
    } catch (IllegalAccessException e) {
      throw unusable(e);
    }
  }

  void set(Object target, Object value) {
    try {
      ((Field) resolved()).set(target, value);
    } catch (IllegalAccessException e) {
      throw unusable(e);
    }
  }

  @Nullable Object call(Object target, Object... arguments) {
    try {
      return ((Method) resolved()).invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("Ratis failed in " + memberName(), e.getCause());
    } catch (IllegalAccessException e) {
      throw unusable(e);
    }
  }

  /**
   * Replaces the value of this field, whose type is an interface, with a proxy that passes calls of
   * the given methods to an interceptor. Does nothing if the value is a proxy already.
   */
  void intercept(Object target, List<RatisMember> methods, Interceptor interceptor) {
    Object original = get(target);
    if (Proxy.isProxyClass(original.getClass())) {
      return;
    }
    List<AccessibleObject> intercepted = methods.stream().map(RatisMember::resolved).toList();
    InvocationHandler handler =
        (proxy, method, arguments) ->
            intercepted.contains(method)
                ? interceptor.around(() -> forward(original, method, arguments))
                : forward(original, method, arguments);
    Class<?> type = ((Field) resolved()).getType();
    set(target, Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private static @Nullable Object forward(
      Object target, Method method, Object @Nullable [] arguments) throws Exception {
    try {
      method.setAccessible(true);
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      if (e.getTargetException() instanceof Error error) {
        throw error;
      }
      throw (Exception) e.getTargetException();
    }
  }

  private AccessibleObject resolved() {
    if (member == null) {
      throw unusable(null);
    }
    return member;
  }

  private IllegalStateException unusable(@Nullable Exception cause) {
    return new IllegalStateException("this version of Ratis has no usable " + describe(), cause);
  }
}
