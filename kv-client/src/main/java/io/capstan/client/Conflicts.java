package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.admin.ConflictRun;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.FreshViews;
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
 * The conflict journal of an EVENTUAL keyspace: the writes that were overwritten by a writer that
 * had not seen them. If the keyspace enables the journal, each node records the conflicts of its
 * own replicas. Stages fail with {@link CapstanException}. Immutable.
 */
public final class Conflicts {
  private final AdminCalls calls;
  private final FreshViews fresh;
  private final InstantSource clock;
  private final Duration deadline;
  private final Session session;
  private final AsyncKeyspace rows;

  /**
   * The conflicts reported by the nodes that responded.
   *
   * @param conflicts each lost write once, ordered by key and then by version
   * @param more whether there are conflicts beyond the limit
   * @param silent the failure of each node that did not respond, by node id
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
   * Lists the conflicts of the keys with a prefix. Fails if no node responds.
   *
   * @param prefix the key prefix, or empty for all keys
   * @param limit the maximum number of conflicts, or 0 for no limit
   * @param valueBytesMax the length to which values are truncated, or 0 for full values
   */
  public CompletionStage<Found> list(byte[] prefix, long limit, int valueBytesMax) {
    return find(
        ListConflictsRequest.newBuilder()
            .setPrefix(ByteString.copyFrom(prefix))
            .setValueBytesMax(valueBytesMax),
        limit);
  }

  /** Lists the conflicts of one key, with full values. */
  public CompletionStage<Found> of(byte[] key) {
    return find(ListConflictsRequest.newBuilder().setKey(ByteString.copyFrom(key)), 0);
  }

  private CompletionStage<Found> find(ListConflictsRequest.Builder request, long limit) {
    ListConflictsRequest wanted = request.setKeyspace(rows.name()).build();
    return fresh
        .within(deadline)
        .thenCompose(view ->
            new ConflictRun<>(calls, view.nodes(), deadline, limit, Found::new).run(wanted));
  }

  /**
   * Restores a lost write by issuing it as a new write. The current value loses to it and replaces
   * it in the journal.
   *
   * @param conflict a conflict with its full value
   * @return the new version and whether a later write superseded it; fails with INVALID_ARGUMENT if
   *     the lost value has expired
   * @throws IllegalArgumentException if the lost value is truncated
   */
  public CompletionStage<Answer<WriteResult.Put>> restore(Conflict conflict) {
    ConflictingWrite lost = conflict.getLost();
    if (lost.getValue().size() != lost.getValueBytes()) {
      throw new IllegalArgumentException("cannot restore a lost value that is truncated");
    }
    // Read first, so that the session sees the current version and stamps the write later.
    return rows.get(conflict.getKey().toByteArray())
        .thenCompose(present -> fresh.within(deadline))
        .thenCompose(view -> write(conflict, incarnation(view)));
  }

  private int incarnation(ClusterView view) {
    return view.keyspace(rows.name()).map(Keyspace::getIncarnation).orElse(0);
  }

  /** Returns a session that has seen the lost write but not the current value. */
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
    AsyncKeyspace keyspace = rows.in(new Session(writer));
    CompletionStage<Answer<WriteResult.Put>> written =
        lost.getDeleted()
            ? keyspace.delete(key).thenApply(Conflicts::asPut)
            : put(keyspace, key, lost);
    return written.thenApply(answer -> {
      if (!answer.value().superseded()
          && Version.parse(answer.value().version()) instanceof Stamp restored) {
        session.held().saw(incarnation, conflict.getKey(), restored);
      }
      return answer;
    });
  }

  private CompletionStage<Answer<WriteResult.Put>> put(
      AsyncKeyspace keyspace, byte[] key, ConflictingWrite lost) {
    long expiry = lost.getExpiresAtMillis();
    Duration left = expiry == 0 ? Duration.ZERO : Duration.ofMillis(expiry - clock.millis());
    if (expiry != 0 && left.compareTo(Duration.ZERO) <= 0) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.INVALID_ARGUMENT,
              "the lost value expired at %s".formatted(Instant.ofEpochMilli(expiry))));
    }
    return keyspace.put(key, lost.getValue().toByteArray(), left);
  }

  private static Answer<WriteResult.Put> asPut(Answer<WriteResult.Delete> deleted) {
    WriteResult.Delete result = deleted.value();
    return new Answer<>(
        new WriteResult.Put(result.version(), result.superseded()), deleted.receipts());
  }
}
