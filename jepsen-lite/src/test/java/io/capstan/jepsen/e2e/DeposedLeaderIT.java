package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.v1.GetResponse;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.grpc.StatusRuntimeException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests reads from a leader that was suspended (SIGSTOP) while its successor was elected. {@code
 * -Dcapstan.rounds=100} lengthens the slow test.
 */
@Order(SharedCluster.CLASS_ORDER)
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("consistency")
class DeposedLeaderIT {
  private static final int ROUNDS = Integer.getInteger("capstan.rounds", 30);
  private static final String KEYSPACE = "deposed-leader";
  private static final int READS = 40;
  private static final String KEY = "register";

  /** The expected refusals. Allowing others could hide a read that always fails. */
  private static final Set<Failure> REFUSALS = Set.of(Failure.NOT_LEADER, Failure.UNAVAILABLE);

  @RegisterExtension final Lab lab = new Lab();

  @Test
  void aDeposedLeaderNeverServesAStaleStrongRead() throws InterruptedException, ExecutionException {
    ProcessCluster cluster = lab.sharedCluster();
    Lab.createKeyspace(cluster, KEYSPACE, Mode.MODE_STRONG);
    long began = System.nanoTime();
    Seen seen = new Seen();
    int rounds = 0;
    while (rounds < ROUNDS) {
      round(cluster, ++rounds, seen);
    }
    measured(
        "deposed leader: %d rounds, %d of a node that led to the end; STRONG %s; EVENTUAL %s; %d s",
        rounds,
        seen.ledBefore,
        seen.strong,
        seen.eventual,
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began));
    Tally strong = seen.strong;
    assertEquals(0, strong.stale, "reads that gave a value older than an acknowledged write");
    assertEquals(2 * READS * rounds, strong.reads());
    assertTrue(REFUSALS.containsAll(strong.refusals.keySet()), strong::toString);
    assertTrue(2 * seen.ledBefore > rounds, "most rounds paused a node that no longer led");
    // The control: EVENTUAL reads show that the node's local rows are stale.
    assertTrue(seen.eventual.stale > 0, seen.eventual::toString);
  }

  private static void round(ProcessCluster cluster, int round, Seen seen)
      throws InterruptedException, ExecutionException {
    String old = "old of round " + round;
    String newest = "new of round " + round;
    ServerProcess leader = writeAtTheLeader(cluster, old);
    List<ListenableFuture<GetResponse>> strongReads = new ArrayList<>();
    List<ListenableFuture<GetResponse>> eventualReads = new ArrayList<>();
    try (NodeCalls sleeper = NodeCalls.to(cluster, leader)) {
      // Opens the connection, and lets the leader cache any leadership state.
      seen.ledBefore += leader.equals(strongRead(cluster, leader, old)) ? 1 : 0;
      send(sleeper, Level.LEVEL_EVENTUAL, new ArrayList<>());
      leader.pause();
      try {
        ServerProcess successor = write(cluster, cluster.othersThan(leader.id()), newest);
        strongRead(cluster, successor, newest);
        send(sleeper, Level.LEVEL_STRONG, strongReads); // queued in the paused node's socket
        send(sleeper, Level.LEVEL_EVENTUAL, eventualReads);
      } finally {
        leader.resume();
      }
      send(sleeper, Level.LEVEL_STRONG, strongReads);
      seen.strong.add(strongReads, newest);
      seen.eventual.add(eventualReads, newest);
    }
    strongRead(cluster, leader, newest);
  }

  private static void send(NodeCalls node, Level level, List<ListenableFuture<GetResponse>> reads) {
    for (int i = 0; i < READS; i++) {
      reads.add(node.dataAsync().get(NodeCalls.get(KEYSPACE, KEY, level)));
    }
  }

  /** Follows leader hints until a read succeeds, checks its value, and returns the serving node. */
  private static ServerProcess strongRead(
      ProcessCluster cluster, ServerProcess first, String newest) {
    Deque<ServerProcess> asked = new ArrayDeque<>(List.of(first));
    Lab.AWAIT.until(
        () -> "a STRONG read is answered, at first by " + first.id(),
        Lab.TIMEOUT,
        () -> {
          try (NodeCalls calls = NodeCalls.to(cluster, asked.getLast())) {
            GetResponse answer = calls.data().get(NodeCalls.get(KEYSPACE, KEY, Level.LEVEL_STRONG));
            assertEquals(newest, answer.getResult().getValue().toStringUtf8());
            return true;
          } catch (StatusRuntimeException e) {
            CapstanException refusal = GrpcErrors.fromStatus(e);
            assertTrue(REFUSALS.contains(refusal.failure()), refusal::toString);
            String hint = refusal.error().getTryNode();
            asked.add(hint.isEmpty() ? first : cluster.node(hint));
            return false;
          }
        });
    return asked.getLast();
  }

  /** Retries a write at the current leader, and returns the node that acknowledged it. */
  private static ServerProcess writeAtTheLeader(ProcessCluster cluster, String value) {
    List<ServerProcess> asked = new ArrayList<>();
    Lab.AWAIT.until(
        () -> "a leader acknowledges a write",
        Lab.TIMEOUT,
        () -> {
          asked.add(0, Lab.leader(cluster, 0));
          return acknowledges(cluster, asked.get(0), value);
        });
    return asked.get(0);
  }

  /** Tries a write at each node in turn, and returns the node that acknowledged it. */
  private static ServerProcess write(
      ProcessCluster cluster, List<ServerProcess> nodes, String value) {
    List<ServerProcess> leader = new ArrayList<>();
    Lab.AWAIT.until(
        () -> "one of " + nodes.size() + " nodes acknowledges a write",
        Lab.TIMEOUT,
        () ->
            nodes.stream()
                .filter(node -> acknowledges(cluster, node, value))
                .findFirst()
                .map(leader::add)
                .isPresent());
    return leader.get(0);
  }

  private static boolean acknowledges(ProcessCluster cluster, ServerProcess node, String value) {
    try (NodeCalls calls = NodeCalls.to(cluster, node)) {
      calls.data().withDeadlineAfter(2, TimeUnit.SECONDS).put(NodeCalls.put(KEYSPACE, KEY, value));
      return true;
    } catch (StatusRuntimeException refusedOrUnknown) {
      return false;
    }
  }

  /** The accumulated results of all rounds. */
  private static final class Seen {
    private final Tally strong = new Tally();
    private final Tally eventual = new Tally();
    private int ledBefore;
  }

  /** The outcomes of the reads sent to the deposed leader, over all rounds. */
  private static final class Tally {
    private int fresh;
    private int stale;
    private int answeredRounds;
    private int staleRounds;
    private final Map<Failure, Integer> refusals = new TreeMap<>();

    /** Waits for the reads of one round. */
    void add(List<ListenableFuture<GetResponse>> reads, String newest)
        throws InterruptedException, ExecutionException {
      int freshBefore = fresh;
      int staleBefore = stale;
      for (ListenableFuture<GetResponse> read : reads) {
        add(read, newest);
      }
      answeredRounds += fresh + stale > freshBefore + staleBefore ? 1 : 0;
      staleRounds += stale > staleBefore ? 1 : 0;
    }

    private void add(ListenableFuture<GetResponse> read, String newest)
        throws InterruptedException, ExecutionException {
      try {
        boolean isNewest = read.get().getResult().getValue().toStringUtf8().equals(newest);
        fresh += isNewest ? 1 : 0;
        stale += isNewest ? 0 : 1;
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof StatusRuntimeException)) {
          throw e;
        }
        refusals.merge(GrpcErrors.fromStatus(e.getCause()).failure(), 1, Integer::sum);
      }
    }

    int reads() {
      return fresh + stale + refusals.values().stream().mapToInt(Integer::intValue).sum();
    }

    @Override
    public String toString() {
      return "%d fresh, %d stale (%d rounds), refused %s, a value in %d rounds"
          .formatted(fresh, stale, staleRounds, refusals, answeredRounds);
    }
  }
}
