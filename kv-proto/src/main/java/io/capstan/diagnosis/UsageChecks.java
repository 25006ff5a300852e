package io.capstan.diagnosis;

import static io.capstan.diagnosis.Problem.Severity.CRITICAL;
import static io.capstan.diagnosis.Problem.Severity.NOTICE;
import static io.capstan.diagnosis.Problem.Severity.WARNING;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyspaceSize;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SpaceReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/** The checks of how applications use the cluster: limits, consumers, snapshots and hot keys. */
final class UsageChecks {
  private static final double NEAR_LIMIT = 0.8;
  private static final long CONSUMER_LAG_MILLIS_MAX = 5 * 60_000;
  private static final long SNAPSHOT_AGE_MILLIS_MAX = 10 * 60_000;
  private static final long HOT_RATE = 100;
  private static final double HOT_SHARE = 0.2;

  private record Key(String keyspace, ByteString key) {}

  private UsageChecks() {}

  static void run(Examination exam) {
    limits(exam);
    exam.cluster.getKeyspacesList().forEach(keyspace -> closed(exam, keyspace));
    exam.observed.consumers().forEach(consumer -> consumer(exam, consumer));
    snapshots(exam);
    hotKey(exam);
  }

  private static void limits(Examination exam) {
    List<Keyspace> limited =
        exam.cluster.getKeyspacesList().stream()
            .filter(keyspace -> keyspace.getOptions().getMaxBytes() > 0)
            .toList();
    List<SpaceReport> reports =
        exam.statuses.values().stream()
            .filter(GetNodeStatusResponse::hasSpace)
            .map(GetNodeStatusResponse::getSpace)
            .toList();
    Map<String, KeyspaceSize> sizes = KeyspaceSize.of(limited, reports);
    List<String> unknown = new ArrayList<>();
    for (Keyspace keyspace : limited) {
      KeyspaceSize size = sizes.get(keyspace.getName());
      OptionalLong bytes = size == null ? OptionalLong.empty() : size.bytes();
      if (keyspace.getOverLimit() || bytes.isPresent()) {
        limit(exam, keyspace, bytes.orElse(0));
      } else if (!reports.isEmpty()) {
        unknown.add(keyspace.getName());
      }
    }
    if (!unknown.isEmpty()) {
      exam.notChecked.add(
          "The size limit of %s, because the size is unknown at present."
              .formatted(Words.list(unknown)));
    }
  }

  private static void limit(Examination exam, Keyspace keyspace, long bytes) {
    String name = keyspace.getName();
    long max = keyspace.getOptions().getMaxBytes();
    String raise = "kv keyspace alter " + name + " --max-bytes SIZE";
    if (keyspace.getOverLimit()) {
      exam.add(
          CRITICAL,
          "limits",
          "Keyspace %s is over its limit of %s, and refuses writes that add data."
              .formatted(name, Words.bytes(max)),
          "Delete rows until it is below 90% of the limit, or run: " + raise);
    } else if (bytes >= NEAR_LIMIT * max) {
      exam.add(
          WARNING,
          "limits",
          "Keyspace %s uses %s of its limit of %s."
              .formatted(name, Words.percent((double) bytes / max), Words.bytes(max)),
          "Delete rows, or run: " + raise);
    }
  }

  private static void closed(Examination exam, Keyspace keyspace) {
    if (keyspace.hasLoad()) {
      exam.add(
          WARNING,
          "restore",
          "Keyspace %s is closed while it is restored.".formatted(keyspace.getName()),
          "If kv backup restore was interrupted, run it again.");
    }
  }

  private static void consumer(Examination exam, Observations.Consumer consumer) {
    String subject = "Consumer %s of keyspace %s".formatted(consumer.name(), consumer.keyspace());
    boolean lags = consumer.lagMillis() > CONSUMER_LAG_MILLIS_MAX;
    String lag = Words.millis(consumer.lagMillis());
    switch (consumer.state()) {
      case "failing" ->
          exam.add(
              WARNING,
              "consumers",
              subject + " is failing.",
              "Fix its handler. For the error, and how to skip the change, see: kv consumer list");
      case "needs-reset" ->
          exam.add(
              WARNING,
              "consumers",
              subject + " cannot continue, because the feed has discarded changes that it needs.",
              "Choose where it continues: kv consumer reset --help");
      case "stopped" -> {
        if (lags) {
          exam.add(
              WARNING,
              "consumers",
              "%s has no running instance, and is %s behind.".formatted(subject, lag),
              "Start it before the feed discards its changes, or remove it with kv consumer delete.");
        }
      }
      case "running" -> {
        if (lags) {
          exam.add(
              WARNING,
              "consumers",
              "%s is %s behind.".formatted(subject, lag),
              "Check whether its handler hangs, or start more instances.");
        }
      }
      case "scanning" -> {}
      default -> exam.notChecked.add(subject + ", whose state is unknown. See: kv consumer list");
    }
  }

  private static void snapshots(Examination exam) {
    Set<Long> reported = new HashSet<>();
    for (HeldSnapshot part : exam.observed.snapshots()) {
      if (part.getAgeMillis() > SNAPSHOT_AGE_MILLIS_MAX && reported.add(part.getId())) {
        String id = HexFormat.of().toHexDigits(part.getId());
        exam.add(
            NOTICE,
            "snapshots",
            "Snapshot %s has been held for %s, which keeps overwritten rows on disk."
                .formatted(id, Words.millis(part.getAgeMillis())),
            "If nobody needs it, run: kv admin snapshot release " + id);
      }
    }
  }

  private static void hotKey(Examination exam) {
    Map<Key, Long> rates = new HashMap<>();
    exam.statuses.values().stream()
        .flatMap(status -> status.getHotKeysList().stream())
        .forEach(hot ->
            rates.merge(
                new Key(hot.getKeyspace(), hot.getKey()), hot.getRequestsPerSecond(), Long::sum));
    // The shards count only STRONG keyspaces, and the hot keys only the busiest keys.
    double total =
        Math.max(
            rates.values().stream().mapToDouble(Long::doubleValue).sum(),
            exam.statuses.values().stream()
                .flatMap(status -> status.getShardsList().stream())
                .mapToDouble(shard -> shard.getUsage().getRequestRate())
                .sum());
    rates.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .filter(hottest -> hottest.getValue() >= Math.max(HOT_RATE, HOT_SHARE * total))
        .ifPresent(hottest ->
            exam.add(
                NOTICE,
                "hot keys",
                "One key of keyspace %s gets %s per second."
                    .formatted(
                        hottest.getKey().keyspace(), Words.count(hottest.getValue(), "request")),
                "Spread its writes over several keys, or read it at a weaker level. See: kv admin hot"));
  }
}
