package io.capstan.etcd.kv;

import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.Keys;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.MemoryBudget;
import io.capstan.etcd.store.Store;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Futures;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.RowRevision;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeRequest.SortOrder;
import io.etcd.jetcd.api.RangeRequest.SortTarget;
import io.etcd.jetcd.api.RangeResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The execution of one etcd Range request, from pages that are all read at the same point in the
 * history. The count covers the whole range, regardless of the limit and the filters.
 *
 * <p>Thread safety: pages are processed one at a time.
 */
final class RangeCall {
  private final Reads reads;
  private final RangeRequest request;
  private final List<KeyValue> rows = new ArrayList<>();
  private final CompletableFuture<RangeResponse> response = new CompletableFuture<>();
  private long revision;
  private long count;
  private boolean more;

  RangeCall(Reads reads, RangeRequest request) {
    this.reads = reads;
    this.request = request;
  }

  /** Returns the request for the first page. */
  static Range firstPage(RangeRequest request, Keys keys) {
    if (request.getSortOrder() == SortOrder.UNRECOGNIZED
        || request.getSortTarget() == SortTarget.UNRECOGNIZED) {
      throw EtcdError.INVALID_SORT.exception();
    }
    Range.Builder range =
        Range.newBuilder()
            .setKeys(keys.range(request.getKey(), request.getRangeEnd()))
            .setCountOnly(request.getCountOnly())
            .setKeysOnly(request.getKeysOnly() && request.getSortTarget() != SortTarget.VALUE);
    if (request.getRevision() > 0) {
      range.setRevision(Store.clamp(request.getRevision()));
    }
    if (endsEarly(request) && !request.getCountOnly()) {
      range.setLimit((int) Math.min(request.getLimit(), Limits.SCAN_ROWS_MAX - 1) + 1);
    }
    return range.build();
  }

  /** Returns true if the rows beyond the limit only need to be counted. */
  private static boolean endsEarly(RangeRequest request) {
    return request.getLimit() > 0
        && request.getSortTarget() == SortTarget.KEY
        && request.getSortOrder() != SortOrder.DESCEND;
  }

  /** Reads all pages and builds the response. */
  CompletionStage<RangeResponse> read(Range first) {
    // Without a reservation, a page is charged or dropped as soon as it arrives. Small reads
    // therefore never wait for memory that they do not need.
    boolean reserved =
        !request.getRangeEnd().isEmpty()
            && !request.getCountOnly()
            && !reads.account().isContended()
            && reads.account().tryCharge(MemoryAccount.PAGE_BYTES);
    fetch(first, reserved ? MemoryAccount.PAGE_BYTES : 0);
    return response;
  }

  /** Builds the response from the given first page and all following pages. */
  CompletionStage<RangeResponse> from(RangeResult page) {
    take(page);
    return response;
  }

  private void fetch(Range range, int reserved) {
    then(
        reads.history().range(range),
        result -> {
          reads.account().refund(reserved);
          revision = revision == 0 ? result.getRevision() : revision;
          take(result.getRange());
        });
  }

  /** Runs the next step, on a worker if it may have to sort and serialize earlier pages. */
  private <T> void then(CompletionStage<T> read, Consumer<T> step) {
    BiConsumer<T, @Nullable Throwable> guarded =
        (result, failure) -> {
          try {
            if (failure == null) {
              step.accept(result);
            } else {
              response.completeExceptionally(failure);
            }
          } catch (RuntimeException refusal) {
            response.completeExceptionally(refusal);
          }
        };
    if (rows.isEmpty()) {
      Futures.onCompletion(read, guarded);
    } else {
      Futures.onCompletionAsync(read, reads.store().workers(), guarded);
    }
  }

  private void take(RangeResult page) {
    count += page.getCount();
    for (RowRevision row : page.getRowsList()) {
      if (passes(row)) {
        rows.add(reads.keep(row));
      }
    }
    if (!page.hasNext()) {
      finish(0);
      return;
    }
    if (request.getLimit() > 0 && rows.size() / 2 > request.getLimit()) {
      sortAndLimit();
    }
    if (reserveNextPage()) {
      fetch(nextPage(page.getNext()), MemoryAccount.PAGE_BYTES);
    } else {
      then(reads.counts().count(reads, page.getNext()), this::finish);
    }
  }

  /** Reserves memory for another page, or returns false if the other rows are only counted. */
  private boolean reserveNextPage() {
    if (request.getCountOnly()
        || (endsEarly(request) && (more || rows.size() > request.getLimit()))) {
      return false;
    }
    MemoryAccount account = reads.account();
    if (endsEarly(request) && !rows.isEmpty() && account.charged() > MemoryBudget.SMALL_BYTES_MAX) {
      // A client that pages continues after the last key, so the response may end early. The margin
      // covers rows whose charge exceeds the size of their page.
      int margin = Limits.SCAN_BYTES_MAX;
      more = !account.tryCharge(MemoryAccount.PAGE_BYTES + margin);
      account.refund(more ? 0 : margin);
      return !more;
    }
    account.charge(MemoryAccount.PAGE_BYTES);
    return true;
  }

  private Range nextPage(Range next) {
    boolean allRowsPassed = rows.size() == count;
    long missing =
        endsEarly(request) && allRowsPassed ? request.getLimit() - rows.size() : Long.MAX_VALUE;
    return next.toBuilder().setLimit((int) Math.min(missing, Limits.SCAN_ROWS_MAX - 1) + 1).build();
  }

  private boolean passes(RowRevision row) {
    return isWithin(row.getModified(), request.getMinModRevision(), request.getMaxModRevision())
        && isWithin(
            row.getCreated(), request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  private static boolean isWithin(long revision, long min, long max) {
    return revision >= min && (max == 0 || revision <= max);
  }

  private void sortAndLimit() {
    if (rows.size() < 2) {
      return;
    }
    Comparator<KeyValue> order =
        switch (request.getSortTarget()) {
          case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
          case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
          case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
          case VALUE -> Comparator.comparing(KeyValue::getValue, KeyRanges.ORDER);
          case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::getKey, KeyRanges.ORDER);
        };
    rows.sort(request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order);
    while (request.getLimit() > 0 && rows.size() > request.getLimit()) {
      reads.account().refund(Reads.sizeOf(rows.remove(rows.size() - 1)));
      more = true;
    }
  }

  private void finish(long unread) {
    sortAndLimit();
    if (request.getKeysOnly()) {
      rows.replaceAll(row -> row.toBuilder().clearValue().build());
    }
    long total = count + unread;
    response.complete(
        RangeResponse.newBuilder()
            .setHeader(reads.store().header(revision))
            .setCount(total)
            .setMore(more && total > rows.size())
            .addAllKvs(rows)
            .build());
  }
}
