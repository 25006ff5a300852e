package io.capstan.jepsen.lab.region;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Iterators;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Keyspace;
import io.capstan.client.ScanRange;
import io.capstan.client.Session;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Threads;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A session that changes region, carrying only its exported token. Not thread-safe. */
final class RoamingSession {
  /** More keys than a token can track individually. */
  private static final int KEYS_PER_VISIT = 150;

  private static final int TOKEN_CHARACTERS_MAX = 400;
  private static final String SEEN = "sees its writes";
  private static final String STALE = "stale";

  private final RegionalCluster cluster;
  private final Findings findings;
  private Session session;
  private List<byte[]> written = List.of();
  private int visits;
  private int longestToken;

  RoamingSession(RegionalCluster cluster, Findings findings) {
    this.cluster = cluster;
    this.findings = findings;
    this.session = cluster.client(cluster.home()).newSession();
  }

  /** Writes new rows at a region's majority. */
  void writeIn(String region) {
    AsyncKeyspace rows = moveTo(region).async();
    int visit = visits++;
    written =
        IntStream.range(0, KEYS_PER_VISIT)
            .mapToObj(i -> ("roaming/" + visit + "/" + i).getBytes(UTF_8))
            .toList();
    written.stream()
        .map(key -> rows.put(key, key).toCompletableFuture())
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** Checks that a get, a batch get and a scan in a region find the latest writes. */
  void checkIn(String region, String name, boolean mayBeRefused) {
    Keyspace rows = moveTo(region);
    ScanRange range = ScanRange.prefix(("roaming/" + (visits - 1) + "/").getBytes(UTF_8));
    List<String> results =
        Stream.<BooleanSupplier>of(
                () -> rows.get(written.get(written.size() - 1)).value().isPresent(),
                () -> rows.batchGet(written).value().stream().allMatch(Optional::isPresent),
                () -> Iterators.size(rows.scan(range)) == written.size())
            .map(read ->
                CompletableFuture.supplyAsync(
                    () -> outcome(read), task -> Threads.start("lab-roaming", task)))
            .toList()
            .stream()
            .map(CompletableFuture::join)
            .distinct()
            .toList();
    findings.check(
        name,
        String.join(", ", results),
        mayBeRefused ? !results.contains(STALE) : results.equals(List.of(SEEN)));
  }

  private static String outcome(BooleanSupplier read) {
    try {
      return read.getAsBoolean() ? SEEN : STALE;
    } catch (CapstanException e) {
      return "refused with " + e.failure();
    }
  }

  void checkToken() {
    int longest = Math.max(longestToken, session.text().length());
    findings.check("roaming_token_characters", longest, longest <= TOKEN_CHARACTERS_MAX);
  }

  private Keyspace moveTo(String region) {
    String token = session.text();
    longestToken = Math.max(longestToken, token.length());
    session = Session.parse(token);
    return cluster.local(region).in(session);
  }
}
