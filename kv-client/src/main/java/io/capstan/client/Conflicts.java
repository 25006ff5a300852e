package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.HeldToken;
import io.capstan.client.transport.AdminCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Conflict;
import io.capstan.v1.ConflictingWrite;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The writes of an EVENTUAL keyspace that have lost against others, whose writers had not seen
 * them. Each node keeps those of its replicas in a journal, if the keyspace has one. Stages fail
 * with {@link CapstanException}.
 *
 * <p>Thread safety: immutable.
 */
public final class Conflicts {
  private final AdminCalls calls;
  private final FreshViews fresh;
  private final InstantSource clock;
  private final Duration deadline;
  private final Session session;
  private final AsyncKeyspace rows;

  /**
   * What the nodes have that answered.
   *
   * @param conflicts each lost write once, in the order of the keys, then of the versions
   * @param more whether there are more than were wanted
   * @param silent why nodes did not answer, by their ids
   */
  public record Found(
      List<Conflict> conflicts, boolean more, Map<String, CapstanException> silent) {}

  Conflicts(
      AdminCalls calls,
      FreshViews fresh,
      InstantSource clock,
      Duration deadline,
      Session session,
      AsyncKeyspace rows) {
    this.calls = calls;
    this.fresh = fresh;
    this.clock = clock;
    this.deadline = deadline;
    this.session = session;
    this.rows = rows;
  }

  /**
   * Those of many keys. Fails when no node answers.
   *
   * @param prefix only of keys that begin with it; empty: of all
   * @param limit the most wanted; 0: all
   * @param valueBytesMax how much of each value is wanted; 0: all
   */
  public CompletionStage<Found> list(byte[] prefix, long limit, int valueBytesMax) {
    return find(
        ListConflictsRequest.newBuilder()
            .setPrefix(ByteString.copyFrom(prefix))
            .setValueBytesMax(valueBytesMax),
        limit);
  }

  /** Those of one key, with their whole values. */
  public CompletionStage<Found> of(byte[] key) {
    return find(ListConflictsRequest.newBuilder().setKey(ByteString.copyFrom(key)), 0);
  }

  private CompletionStage<Found> find(ListConflictsRequest.Builder request, long limit) {
    ListConflictsRequest wanted = request.setKeyspace(rows.name()).build();
    return fresh
        .within(deadline)
        .thenCompose(view -> new ConflictRun(calls, view.nodes(), deadline, limit).run(wanted));
  }

  /**
   * Writes what was lost once more, as a new write. What is there now loses against it, and comes
   * into the journal in its place. Answers with the version of the row as written, and whether a
   * later write holds all the same.
   *
   * @param conflict with its whole value
   * @return fails as INVALID_ARGUMENT when the value has expired meanwhile
   */
  public CompletionStage<Answer<WriteResult.Put>> restore(Conflict conflict) {
    ConflictingWrite lost = conflict.getLost();
    if (lost.getValue().size() != lost.getValueBytes()) {
      throw new IllegalArgumentException("only a part of the lost value is there");
    }
    // Its answer has the session know of the present version: what it writes then is later.
    return rows.get(conflict.getKey().toByteArray())
        .thenCompose(present -> fresh.within(deadline))
        .thenCompose(view -> write(conflict, incarnation(view)));
  }

  private int incarnation(ClusterView view) {
    return view.keyspace(rows.name()).map(Keyspace::getIncarnation).orElse(0);
  }

  /** Somebody who has seen what was lost, and not what is there now. */
  private HeldToken writer(Conflict conflict, int incarnation) {
    HeldToken writer = session.held().sharingFloors();
    if (Version.parse(conflict.getLost().getVersion().toByteArray()) instanceof Stamp lost) {
      writer.saw(incarnation, conflict.getKey(), lost);
    }
    return writer;
  }

  private CompletionStage<Answer<WriteResult.Put>> write(Conflict conflict, int incarnation) {
    byte[] key = conflict.getKey().toByteArray();
    ConflictingWrite lost = conflict.getLost();
    HeldToken writer = writer(conflict, incarnation);
    AsyncKeyspace own = rows.in(new Session(writer));
    CompletionStage<Answer<WriteResult.Put>> written =
        lost.getDeleted() ? own.delete(key).thenApply(Conflicts::asPut) : put(own, key, lost);
    return written.thenApply(
        answer -> {
          if (!answer.value().superseded()
              && Version.parse(answer.value().version()) instanceof Stamp restored) {
            session.held().saw(incarnation, conflict.getKey(), restored);
          }
          return answer;
        });
  }

  private CompletionStage<Answer<WriteResult.Put>> put(
      AsyncKeyspace own, byte[] key, ConflictingWrite lost) {
    long expiry = lost.getExpiresAtMillis();
    Duration left = expiry == 0 ? Duration.ZERO : Duration.ofMillis(expiry - clock.millis());
    if (expiry != 0 && left.compareTo(Duration.ZERO) <= 0) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.INVALID_ARGUMENT,
              "the lost value has expired, at %s".formatted(Instant.ofEpochMilli(expiry))));
    }
    return own.put(key, lost.getValue().toByteArray(), left);
  }

  private static Answer<WriteResult.Put> asPut(Answer<WriteResult.Delete> deleted) {
    WriteResult.Delete result = deleted.value();
    return new Answer<>(
        new WriteResult.Put(result.version(), result.superseded()), deleted.receipts());
  }
}
