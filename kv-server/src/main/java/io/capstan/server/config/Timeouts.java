package io.capstan.server.config;

import java.time.Duration;
import java.util.List;

/**
 * The node's timeouts and intervals.
 *
 * @param requestDeadlineMax maximum request deadline, also used for requests that set none
 * @param sessionWaitMax how long a SESSION or BOUNDED read waits for the replica to catch up
 * @param termCheck timeout of one leadership confirmation for STRONG reads
 * @param freshnessInterval how often a follower asks the leader for its staleness bound
 * @param freshnessContinuous whether followers also ask while no read needs the bound
 * @param peerHello timeout of the handshake between nodes
 * @param peerCall timeout of other calls between nodes
 * @param join timeout of one attempt to join a cluster
 * @param diskCheckInterval how often free disk space is checked
 * @param drain how long a stopping node waits for requests in flight
 */
public record Timeouts(
    Duration requestDeadlineMax,
    Duration sessionWaitMax,
    Duration termCheck,
    Duration freshnessInterval,
    boolean freshnessContinuous,
    Duration peerHello,
    Duration peerCall,
    Duration join,
    Duration diskCheckInterval,
    Duration drain) {
  static final Setting<Duration> REQUEST_DEADLINE_MAX =
      Setting.of(
          "timeout-request-max",
          ValueTypes.duration("100ms", "10min"),
          "30s",
          "maximum deadline of a request, and the deadline of requests that set none",
          "far below the hour for which the outcomes of writes are remembered for retries");

  static final Setting<Duration> SESSION_WAIT_MAX =
      Setting.of(
          "timeout-session-wait",
          ValueTypes.duration("0", "1min"),
          "1s",
          "how long a SESSION or BOUNDED read waits for the replica to catch up. The"
              + " node adds two network round trips to this time",
          "a healthy follower lags by milliseconds; after this long, ask another replica");

  static final Setting<Duration> TERM_CHECK =
      Setting.of(
          "timeout-term-check",
          ValueTypes.duration("10ms", "1min"),
          "500ms",
          "time limit for one term check, in which a majority confirms the leader for"
              + " STRONG reads. The node adds a network round trip to this time",
          "shorter than an election, so a lost message costs only one more round");

  static final Setting<Duration> FRESHNESS_INTERVAL =
      Setting.of(
          "interval-freshness",
          ValueTypes.duration("10ms", "1min"),
          "200ms",
          "how often a follower asks the leader how far behind it is. It asks only"
              + " while reads need to know its staleness; see freshness-continuous",
          "the smallest staleness bound that followers can meet; a shorter interval would put"
              + " more load on the leader");

  static final Setting<Boolean> FRESHNESS_CONTINUOUS =
      Setting.of(
          "freshness-continuous",
          ValueTypes.bool(),
          "false",
          "whether replicas track their staleness at all times. If false, they do so"
              + " only for 10 seconds after a BOUNDED read or a read with a receipt",
          "idle shards use less CPU, but the first such read after an idle time needs"
              + " the leader");

  static final Setting<Duration> PEER_HELLO =
      Setting.of(
          "timeout-peer-hello",
          ValueTypes.duration("100ms", "1min"),
          "2s",
          "time limit for the first call on a connection between nodes",
          "includes the time to connect");

  static final Setting<Duration> PEER_CALL =
      Setting.of(
          "timeout-peer-call",
          ValueTypes.duration("100ms", "1min"),
          "5s",
          "time limit for calls between nodes that have no limit of their own",
          "long enough for a metadata change to survive an election");

  static final Setting<Duration> JOIN =
      Setting.of(
          "timeout-join",
          ValueTypes.duration("1s", "10min"),
          "10s",
          "time limit for one attempt to join a cluster",
          "joining is a metadata change, requested through another node");

  static final Setting<Duration> DISK_CHECK_INTERVAL =
      Setting.of(
          "interval-disk-check",
          ValueTypes.duration("100ms", "1min"),
          "100ms",
          "how often the free disk space is checked while writes arrive",
          "a check costs one system call; writes cannot use up the reserve in this time");

  static final Setting<Duration> DRAIN =
      Setting.of(
          "timeout-drain",
          ValueTypes.duration("0", "10min"),
          "10s",
          "how long a node that is shutting down waits for accepted requests to finish",
          "within the 30 seconds that Kubernetes allows");

  static final Section SECTION =
      new Section(
          "Timeouts and intervals",
          List.of(
              REQUEST_DEADLINE_MAX,
              SESSION_WAIT_MAX,
              TERM_CHECK,
              FRESHNESS_INTERVAL,
              FRESHNESS_CONTINUOUS,
              PEER_HELLO,
              PEER_CALL,
              JOIN,
              DISK_CHECK_INTERVAL,
              DRAIN),
          List.of(
              new Relation<>(
                  SESSION_WAIT_MAX,
                  REQUEST_DEADLINE_MAX,
                  "otherwise a read could not be retried at another replica"),
              new Relation<>(
                  TERM_CHECK, REQUEST_DEADLINE_MAX, "otherwise a STRONG read could not be retried"),
              new Relation<>(
                  TERM_CHECK,
                  RaftConfig.ELECTION_TIMEOUT_MAX,
                  "a term check that outlasts an election only delays its reads"),
              new Relation<>(
                  RaftConfig.ELECTION_TIMEOUT_MAX,
                  PEER_CALL,
                  "otherwise every election would make metadata changes fail")));

  static Timeouts of(Values values) {
    return new Timeouts(
        values.get(REQUEST_DEADLINE_MAX),
        values.get(SESSION_WAIT_MAX),
        values.get(TERM_CHECK),
        values.get(FRESHNESS_INTERVAL),
        values.get(FRESHNESS_CONTINUOUS),
        values.get(PEER_HELLO),
        values.get(PEER_CALL),
        values.get(JOIN),
        values.get(DISK_CHECK_INTERVAL),
        values.get(DRAIN));
  }
}
