package io.capstan.diagnosis;

import static io.capstan.diagnosis.Problem.Severity.CRITICAL;
import static io.capstan.diagnosis.Problem.Severity.WARNING;

import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.util.Map;
import java.util.TreeMap;

/** The checks of each node's availability, disk space, clock and certificate. */
final class NodeChecks {
  private static final long SKEW_MILLIS = 1_000;
  private static final long SKEW_REFUSED_MILLIS = 5_000;
  private static final long DAY_MILLIS = 86_400_000;
  private static final long DISK_MARGIN_BYTES = 384L << 20;
  private static final long HINTS_MAX = 100_000;

  private NodeChecks() {}

  static void run(Examination exam) {
    minority(exam);
    exam.cluster.getNodesList().stream()
        .map(Node::getId)
        .filter(id -> !exam.responds(id))
        .forEach(id -> silent(exam, id));
    exam.statuses.forEach((id, status) -> {
      readiness(exam, id, status);
      disk(exam, id, status);
      clock(exam, id, status.getClockAheadMillis());
      certificate(exam, id, status.getCertificateExpiresMillis());
    });
    hints(exam);
  }

  /** Qualifies all other findings, because the silent nodes may be the side that still serves. */
  private static void minority(Examination exam) {
    int members = exam.cluster.getNodesCount();
    if (2 * exam.statuses.size() < members) {
      exam.add(
          CRITICAL,
          "network",
          "Fewer than half of the %d nodes respond. If the network is split, the others may still be serving, and these findings describe only this side."
              .formatted(members),
          "Check the cluster from one of the other nodes before you attempt any recovery.");
    }
  }

  private static void silent(Examination exam, String id) {
    exam.add(
        CRITICAL,
        id,
        "Node %s is not responding.".formatted(id)
            + exam.observed.silenceOf(id).map(text -> " " + text).orElse(""),
        "Start it, or check the network to it. If its disk is lost, see: kv admin node replace --help");
  }

  private static void readiness(Examination exam, String id, GetNodeStatusResponse status) {
    if (!status.getReady()) {
      exam.add(
          CRITICAL,
          id,
          "Node %s is not ready: %s.".formatted(id, status.getNotReadyBecause()),
          status.getDiskStalled()
              ? "Check its disk. The node returns to service when the disk recovers."
              : "Wait if it is starting or catching up. Otherwise, fix the other problems, or read its log.");
    }
  }

  private static void disk(Examination exam, String id, GetNodeStatusResponse status) {
    if (status.getDiskStalled() && status.getReady()) {
      exam.add(
          CRITICAL,
          "disk",
          "Node %s is slow: its disk is stalled.".formatted(id),
          "Check the device and its other users. Writes to it hang or take seconds.");
    }
    long free = status.getDiskFreeBytes();
    long total = status.getDiskTotalBytes();
    String remedy = "Enlarge the disk, or delete rows and run: kv admin compact";
    if (status.getWritesRefusedForDisk()) {
      exam.add(
          CRITICAL, "disk", "Node %s refuses writes: its disk is too full.".formatted(id), remedy);
    } else if (free < total / 10 + Math.min(total / 4, DISK_MARGIN_BYTES)) {
      exam.add(
          WARNING,
          "disk",
          "The disk of node %s is nearly full: %s of %s are free."
              .formatted(id, Words.bytes(free), Words.bytes(total)),
          remedy);
    }
    if (status.getDifferingReplicas() > 0) {
      exam.add(
          WARNING,
          "replicas",
          "Replicas on node %s differed from the others: %s since it started."
              .formatted(id, Words.count(status.getDifferingReplicas(), "time")),
          "Check its disk, and compare the replicas with: kv admin digest");
    }
  }

  private static void clock(Examination exam, String id, long aheadMillis) {
    long skew = Math.abs(aheadMillis);
    if (skew > SKEW_MILLIS) {
      exam.add(
          skew > SKEW_REFUSED_MILLIS ? CRITICAL : WARNING,
          "clock",
          "The clock of node %s is %s %s the others."
              .formatted(id, Words.millis(skew), aheadMillis > 0 ? "ahead of" : "behind"),
          "Check NTP. Beyond eventual-clock-skew-max, the node refuses EVENTUAL writes.");
    }
  }

  private static void certificate(Examination exam, String id, long expiresMillis) {
    long left = expiresMillis - exam.observed.nowMillis();
    if (expiresMillis != 0 && left < 21 * DAY_MILLIS) {
      exam.add(
          left < 3 * DAY_MILLIS ? CRITICAL : WARNING,
          "certificate",
          "A certificate of node %s %s."
              .formatted(id, left <= 0 ? "has expired" : "expires in " + Words.millis(left)),
          "Replace the file that the node's log names, which may be a CA's. No restart is needed.");
    }
  }

  private static void hints(Examination exam) {
    Map<String, Long> byTarget = new TreeMap<>(Words.NATURAL);
    exam.statuses.values().stream()
        .flatMap(status -> status.getHintsList().stream())
        .forEach(hint -> byTarget.merge(hint.getNode(), hint.getRows(), Long::sum));
    byTarget.forEach((node, rows) -> {
      if (rows > HINTS_MAX) {
        exam.add(
            WARNING,
            "hints",
            "%s wait for hinted handoff to node %s."
                .formatted(Words.count(rows, "EVENTUAL write"), node),
            exam.responds(node)
                ? "If the number does not fall, check the node's disk and its links."
                : "Start the node, or replace it.");
      }
    });
  }
}
