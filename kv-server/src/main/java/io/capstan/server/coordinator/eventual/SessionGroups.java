package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.observability.stages.Stages;
import io.capstan.session.SessionToken;
import io.capstan.session.SettledScope;
import io.capstan.v1.Level;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The division of one replica set's packed gets by the quorum that their sessions need, so that no
 * get waits for a replica on behalf of another session. Confined to one thread.
 */
final class SessionGroups {
  private final EventualContext context;
  private final Level level;
  private final List<String> replicas;
  private final long horizonMillis;
  private final Map<Need, Group> groups = new LinkedHashMap<>();
  private final PackPositions deferred = new PackPositions();

  // The gets of one session repeat its token, which is then parsed once.
  private @Nullable ByteString lastToken;
  private @Nullable Member last;

  /** Gets that share a quorum read, with the floor of each. */
  record Group(
      RequestQuorum rules, QuorumRule needed, PackPositions positions, List<SessionFloor> floors) {}

  private record Need(QuorumRule quorum, SettledScope scope) {}

  private record Member(SessionToken session, boolean hasFloors, Group group) {}

  /** Prepares the division of keys that have the same replicas. */
  SessionGroups(EventualContext context, Level level, List<ReplicaKey> keys) {
    this.context = context;
    this.level = level;
    this.replicas = context.replicas(keys.get(0).slice());
    this.horizonMillis =
        context.state().hasRegions()
            ? keys.stream()
                .mapToLong(key -> context.gcHorizonMillis(key.slice()))
                .min()
                .orElseThrow()
            : 0;
  }

  void add(int position, ReplicaKey key, ByteString token) {
    if (!token.equals(lastToken)) {
      lastToken = token;
      last = member(token);
    }
    Member member = last;
    SessionFloor floor =
        member != null && member.hasFloors()
            ? EventualReads.floor(context, level, member.session(), key)
            : SessionFloor.NONE;
    if (member == null || floor.isMetByAllOnly()) { // a read quorum would rarely suffice
      deferred.add(position);
    } else {
      member.group().positions().add(position);
      member.group().floors().add(floor);
    }
  }

  /** Returns null if the token or its quorum is invalid, which the single path reports. */
  private @Nullable Member member(ByteString token) {
    try {
      SessionToken session = context.state().session(token);
      RequestQuorum rules = RequestQuorum.ofRead(context, level, session);
      Group group =
          groups.computeIfAbsent(
              new Need(rules.read(replicas, horizonMillis), rules.scope()),
              need -> new Group(rules, need.quorum(), new PackPositions(), new ArrayList<>()));
      return new Member(session, level == Level.LEVEL_SESSION && session.hasKeys(), group);
    } catch (CapstanException refusal) {
      return null;
    }
  }

  /** Returns the subpacks, each of which passes its group to {@code read} when it starts. */
  List<Subpack<PackedGetsResponse>> subpacks(
      BiFunction<Group, Stages, CompletionStage<PackedGetsResponse>> read) {
    List<Subpack<PackedGetsResponse>> subpacks = new ArrayList<>();
    for (Group group : groups.values()) {
      subpacks.add(new Subpack<>(group.positions(), stages -> read.apply(group, stages)));
    }
    subpacks.add(Subpack.of(deferred, PackedGetsResponse.ALL_DEFERRED));
    subpacks.removeIf(subpack -> subpack.positions().size() == 0);
    return subpacks;
  }
}
