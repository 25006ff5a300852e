package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.KeyspaceSize;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.SpaceReport;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The sizes of keyspaces, as the nodes report them and as {@code kv} prints them. */
final class KeyspaceSizes {
  static final List<String> HEADINGS = List.of("ROWS", "BYTES", "DISK", "FEED", "RECLAIMABLE");

  private static final String UNKNOWN = "unknown";

  /** A node answers after a short time, even if it is still measuring. */
  private static final int ATTEMPTS = 8;

  /** Smaller estimates of disk space can be off by any factor. The console has the same rules. */
  private static final long RESOLUTION_BYTES = 1_000_000;

  /** Three replicas of this many bytes can reach the resolution. */
  private static final long SMALL_BYTES = 300_000;

  private KeyspaceSizes() {}

  /** Returns the size of each keyspace by name, and warns if figures are partial or unknown. */
  static Map<String, KeyspaceSize> fetch(
      Terminal terminal, AdminFlags flags, List<Keyspace> keyspaces) {
    Map<String, KeyspaceSize> sizes =
        flags.ask(
            terminal,
            client -> CompletableFuture.completedFuture(fetch(terminal, client, keyspaces)));
    if (sizes.values().stream().anyMatch(size -> size.nodes() > 0 && !isKnown(size))) {
      terminal.warn(
          "a size is unknown if its replicas are down, run an earlier release, or have not been"
              + " able to measure it yet; try again, or count it with kv admin usage KEYSPACE");
    }
    return sizes;
  }

  private static Map<String, KeyspaceSize> fetch(
      Terminal terminal, CapstanClient client, List<Keyspace> keyspaces) {
    Map<String, KeyspaceSize> sizes = new HashMap<>();
    for (int attempt = 1; ; attempt++) {
      NodeAnswers<List<KeyspaceSpace>> answers =
          NodeAnswers.ask(client, client.admin()::keyspaceSpace).toCompletableFuture().join();
      List<SpaceReport> reports =
          answers.responses().values().stream()
              .map(spaces -> SpaceReport.newBuilder().addAllKeyspaces(spaces).build())
              .toList();
      KeyspaceSize.of(keyspaces, reports)
          .forEach((name, size) -> sizes.merge(name, size, (old, now) -> isKnown(old) ? old : now));
      // Each attempt can wait a whole deadline for a node that does not respond.
      if (attempt >= (answers.unresponsive().isEmpty() ? ATTEMPTS : 2)
          || sizes.values().stream().allMatch(KeyspaceSizes::isKnown)) {
        if (!reports.isEmpty()) {
          answers.warnOfUnresponsive(terminal);
        }
        return sizes;
      }
    }
  }

  private static boolean isKnown(KeyspaceSize size) {
    return size.rows().isPresent() && size.bytes().isPresent();
  }

  /** Returns one cell for each of the {@link #HEADINGS}. */
  static List<String> cells(Keyspace keyspace, KeyspaceSize size) {
    return List.of(
        logical(size, size.rows(), rows -> String.format(Locale.ROOT, "%,d", rows)),
        logical(size, size.bytes(), bytes -> ByteSizes.text(bytes) + useOfLimit(keyspace, bytes)),
        size.diskBytes() < RESOLUTION_BYTES && size.bytes().orElse(0) > SMALL_BYTES
            ? UNKNOWN
            : disk(size, size.diskBytes()),
        FeedOptions.isOn(keyspace) ? disk(size, size.feedBytes()) : "-",
        disk(size, size.garbageBytes()));
  }

  private static String useOfLimit(Keyspace keyspace, long bytes) {
    long limit = keyspace.getOptions().getMaxBytes();
    return limit == 0
        ? ""
        : " (%d%% of %s)".formatted((long) (100.0 * bytes / limit), ByteSizes.text(limit));
  }

  private static String logical(KeyspaceSize size, OptionalLong figure, LongFunction<String> text) {
    return figure.isEmpty()
        ? UNKNOWN
        : (size.sampled() ? "~" : "") + text.apply(figure.getAsLong());
  }

  private static String disk(KeyspaceSize size, long bytes) {
    if (size.nodes() == 0) {
      return UNKNOWN;
    }
    return bytes < RESOLUTION_BYTES ? "<1 MB" : "~" + ByteSizes.text(bytes);
  }

  static void writeJson(JsonWriter json, Keyspace keyspace, KeyspaceSize size) {
    json.scalar("rows", orNull(size.rows()))
        .scalar("bytes", orNull(size.bytes()))
        .field("sampled", size.sampled());
    if (size.nodes() > 0) {
      json.field("live_bytes", size.diskBytes())
          .field("reclaimable_bytes", size.garbageBytes())
          .fieldIf(FeedOptions.isOn(keyspace), "feed_bytes", size.feedBytes());
    }
  }

  private static @Nullable Long orNull(OptionalLong figure) {
    return figure.isPresent() ? Long.valueOf(figure.getAsLong()) : null;
  }
}
