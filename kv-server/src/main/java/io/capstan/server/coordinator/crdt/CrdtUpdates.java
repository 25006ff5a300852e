package io.capstan.server.coordinator.crdt;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.log.v1.Tally;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.KeySlices;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.core.crdt.Counters;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.transport.budget.ParsedSize;
import io.capstan.v1.CrdtRemoval;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.Put;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The validation of a client's update to a CRDT, and its translation into a state to merge. The
 * result depends only on the request, so every attempt of a write produces the same one.
 */
final class CrdtUpdates {
  private static final int SPAN_MAX = 1 << 20;
  private static final long LEASE_MILLIS_MAX = Duration.ofDays(1).toMillis();

  private static final String FOREIGN_CONTEXT = "the context is not from a read of this counter";

  private static final ParsedSize CONTEXT_SIZE =
      new ParsedSize(CounterState.getDescriptor(), 8L * Limits.CRDT_BYTES_MAX);

  private CrdtUpdates() {}

  static CrdtState of(CrdtKey crdt, Put put, Stamp stamp) {
    CrdtUpdate update = put.getCrdt();
    require(
        crdt.isCounter() ? update.hasContribute() : update.hasAdd(),
        "the update is missing or does not suit the type of the CRDT");
    return update.hasAdd()
        ? addition(crdt, put, stamp)
        : contribution(update.getContribute(), stamp);
  }

  static CrdtState of(CrdtKey crdt, CrdtRemoval removal, Stamp stamp) {
    long millis = stamp.time().millis();
    if (!crdt.isCounter()) {
      require(removal.getIdsCount() > 0, "the removal names no entries");
      return Entries.removal(ids(removal.getIdsList()), millis);
    }
    CounterState observed = observed(crdt, removal.getContext());
    Tally tally = observed.getDeleted();
    require(
        observed.getDeletedMillis() > 0
            && LongStream.of(tally.getWritersBeforeMillis(), tally.getRequestsBeforeMillis())
                .allMatch(cutoff -> cutoff >= 0 && cutoff <= millis),
        FOREIGN_CONTEXT);
    return Counters.deletion(
        observed.toBuilder()
            .setDeletedMillis(Math.min(millis, observed.getDeletedMillis()))
            .build());
  }

  /** Returns the context with which a client can delete what a read of a counter observed. */
  static ByteString context(CrdtKey counter, CounterState observed) {
    return fingerprint(counter).concat(observed.toByteString());
  }

  private static CounterState observed(CrdtKey counter, ByteString context) {
    require(context.startsWith(fingerprint(counter)), FOREIGN_CONTEXT);
    try {
      ByteString state = context.substring(Long.BYTES);
      var unused = CONTEXT_SIZE.of(state.newCodedInput());
      return CounterState.parseFrom(state);
    } catch (IOException e) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, FOREIGN_CONTEXT);
    }
  }

  private static ByteString fingerprint(CrdtKey counter) {
    return ByteString.copyFrom(
        ByteBuffer.allocate(Long.BYTES).putLong(0, Token.of(counter.key().toByteArray())));
  }

  private static CrdtState addition(CrdtKey crdt, Put put, Stamp stamp) {
    CrdtUpdate.Add add = put.getCrdt().getAdd();
    PartKey part = new PartKey(crdt.key(), crdt.kind(), add.getName(), add.getId());
    Limits.checkKey(part.row().size());
    require(crdt.kind() != PartKey.Kind.VALUE || add.getName().isEmpty(), "a sibling has no name");
    require(KeySlices.hasNearId(part), "the entry's id puts it in another slice than its key");
    require(
        add.getSpan() > 0 && add.getSpan() <= SPAN_MAX && add.getId() >= add.getSpan(),
        "the entry's span must be from 1 to " + SPAN_MAX + ", and at most its id");
    long ttl = put.getTtlMillis();
    CrdtEntry entry =
        CrdtEntry.newBuilder()
            .setId(add.getId())
            .setSpan(add.getSpan())
            .setName(add.getName())
            .setValue(put.getValue())
            .setVersion(EventualContext.bytes(stamp))
            .setExpiresAtMillis(ttl == 0 ? 0 : stamp.time().millis() + ttl)
            .build();
    return Entries.addition(entry, ids(add.getReplacesList()));
  }

  private static CrdtState contribution(CrdtUpdate.Contribute total, Stamp stamp) {
    long millis = stamp.time().millis();
    long previous = total.getPreviousLeaseUntilMillis();
    require(
        total.getLeaseUntilMillis() >= previous
            && total.getLeaseUntilMillis() - millis <= LEASE_MILLIS_MAX,
        "a lease cannot shrink or last longer than a day");
    if (millis >= (previous == 0 ? total.getLeaseUntilMillis() : previous)) {
      throw CapstanException.of(
          Failure.STAMP_TOO_OLD, "the lease of the client's running total has ended; add again");
    }
    return Counters.contribution(
        Tally.Writer.newBuilder()
            .setId(total.getWriter())
            .setSequence(total.getSequence())
            .setTotal(total.getTotal())
            .setLeaseUntilMillis(total.getLeaseUntilMillis())
            .build(),
        millis);
  }

  private static List<Long> ids(List<Long> ids) {
    if (ids.size() > Limits.ELEMENTS_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "entries to remove at once: %d, limit ELEMENTS_MAX = %d"
              .formatted(ids.size(), Limits.ELEMENTS_MAX));
    }
    return ids;
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, message);
    }
  }
}
