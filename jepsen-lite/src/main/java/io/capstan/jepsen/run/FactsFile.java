package io.capstan.jepsen.run;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.capstan.client.shell.output.JsonBinding;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.Nemesis;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.workload.Guarantee;
import io.capstan.jepsen.workload.Lane;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The JSON format of {@link Facts}, a single object. Times are in nanoseconds on the clock of the
 * run's history. Values that were never observed are omitted.
 */
public final class FactsFile {
  private static final JsonBinding<StoredFacts> JSON =
      new JsonBinding<>(
          StoredFacts.class,
          JsonBinding.asString(Instant.class, Instant::parse, Instant::toString),
          JsonBinding.asString(Guarantee.class, Guarantee::of, Guarantee::word),
          JsonBinding.asString(Link.class, Link::parse, Link::toString));

  private FactsFile() {}

  public static void write(Facts facts, Writer out) throws IOException {
    RunJson.write(JSON, StoredFacts.of(facts), out);
  }

  /**
   * Parses the format produced by {@link #write}, ignoring unknown fields.
   *
   * @throws MalformedHistoryException if the input is malformed; includes the line and column
   */
  public static Facts read(Reader in) throws IOException {
    return RunJson.read(JSON, in).toFacts();
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record StoredFacts(
      String version,
      Instant begun,
      int minOk,
      int minOkUnderFault,
      int minLastReads,
      List<String> nodes,
      long quietNanos,
      boolean settled,
      List<StoredLane> lanes,
      List<StoredFault> faults,
      @Nullable StoredLiveness liveness) {
    static StoredFacts of(Facts facts) {
      return new StoredFacts(
          facts.version(),
          facts.begun(),
          facts.enough().acknowledgedMin(),
          facts.enough().underFaultMin(),
          facts.enough().finalReadsMin(),
          facts.nodes(),
          facts.quietNanos(),
          facts.settled(),
          facts.lanes().stream().map(StoredLane::of).toList(),
          facts.outcomes().stream().map(StoredFault::of).toList(),
          facts.liveness().map(StoredLiveness::of).orElse(null));
    }

    Facts toFacts() {
      return new Facts(
          version,
          begun,
          new Sufficiency(minOk, minOkUnderFault, minLastReads),
          lanes.stream().map(StoredLane::toLane).toList(),
          nodes,
          faults.stream().map(StoredFault::toOutcome).toList(),
          quietNanos,
          settled,
          Optional.ofNullable(liveness).map(StoredLiveness::toFacts));
    }
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record StoredLane(
      String name,
      String mode,
      String reads,
      List<Guarantee> promised,
      @Nullable Long stalenessNanosMax,
      boolean conditional,
      boolean sessionsPerKey,
      boolean localReads,
      List<String> levels,
      @Nullable Boolean merges,
      @Nullable Boolean coordinates,
      @Nullable List<Integer> shardStarts) {
    static StoredLane of(Lane lane) {
      return new StoredLane(
          lane.name(),
          lane.mode(),
          lane.reads(),
          lane.promised().stream().sorted(Comparator.comparing(Guarantee::word)).toList(),
          lane.stalenessMax().map(Duration::toNanos).orElse(null),
          lane.conditional(),
          lane.sessionsPerKey(),
          lane.localReads(),
          sorted(lane.levels()),
          lane.merges() ? true : null,
          lane.coordinates() ? true : null,
          lane.shardStarts().isEmpty() ? null : sorted(lane.shardStarts()));
    }

    Lane toLane() {
      return new Lane(
          name,
          mode,
          reads,
          Set.copyOf(promised),
          Optional.ofNullable(stalenessNanosMax).map(Duration::ofNanos),
          conditional,
          sessionsPerKey,
          localReads,
          Set.copyOf(levels),
          merges != null && merges,
          coordinates != null && coordinates,
          shardStarts == null ? Set.of() : Set.copyOf(shardStarts));
    }
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record StoredFault(
      String fault,
      String what,
      List<Link> links,
      List<String> nodes,
      List<List<String>> sides,
      long injectedNanos,
      @Nullable Long bitNanos,
      long endedNanos,
      @Nullable Long healedNanos,
      @Nullable String leaderBefore,
      @Nullable String leaderAfter,
      String evidence,
      List<StoredLinkTimes> linkTimes) {
    static StoredFault of(Nemesis.Outcome outcome) {
      Injection fault = outcome.injection();
      return new StoredFault(
          fault.fault(),
          fault.what(),
          sorted(fault.links()),
          sorted(fault.nodes()),
          fault.sides().stream().map(FactsFile::sorted).toList(),
          fault.injectedNanos(),
          orNull(fault.bitNanos()),
          fault.endedNanos(),
          orNull(fault.healedNanos()),
          fault.leaderBefore().orElse(null),
          fault.leaderAfter().orElse(null),
          fault.evidence(),
          outcome.links().stream().map(StoredLinkTimes::of).toList());
    }

    Nemesis.Outcome toOutcome() {
      return new Nemesis.Outcome(
          new Injection(
              fault,
              what,
              Set.copyOf(links),
              Set.copyOf(nodes),
              sides.stream().map(Set::copyOf).toList(),
              injectedNanos,
              optional(bitNanos),
              endedNanos,
              optional(healedNanos),
              Optional.ofNullable(leaderBefore),
              Optional.ofNullable(leaderAfter),
              evidence),
          linkTimes.stream().map(StoredLinkTimes::toLinkTimes).toList());
    }
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record StoredLinkTimes(
      int faultNumber, Link link, @Nullable Long bitNanos, @Nullable Long healedNanos) {
    static StoredLinkTimes of(Nemesis.LinkTimes times) {
      return new StoredLinkTimes(
          times.injection(), times.link(), orNull(times.bitNanos()), orNull(times.healedNanos()));
    }

    Nemesis.LinkTimes toLinkTimes() {
      return new Nemesis.LinkTimes(faultNumber, link, optional(bitNanos), optional(healedNanos));
    }
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  private record StoredLiveness(long timeoutNanos, List<String> exits) {
    static StoredLiveness of(LivenessFacts facts) {
      return new StoredLiveness(facts.timeout().toNanos(), facts.exits());
    }

    LivenessFacts toFacts() {
      return new LivenessFacts(Duration.ofNanos(timeoutNanos), exits);
    }
  }

  private static <T> List<T> sorted(Set<T> values) {
    return values.stream().sorted().toList();
  }

  private static @Nullable Long orNull(OptionalLong value) {
    return value.isPresent() ? value.getAsLong() : null;
  }

  private static OptionalLong optional(@Nullable Long value) {
    return value == null ? OptionalLong.empty() : OptionalLong.of(value);
  }
}
