package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.client.ShardHistory;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.RowRevision;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeRequest.SortOrder;
import io.etcd.jetcd.api.RangeRequest.SortTarget;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The execution of one etcd Range request, from pages that are all read at the same point in the
 * history. The count covers the whole range, regardless of the limit and the filters.
 *
 * <p>Thread safety: pages are processed one at a time.
 */
final class RangeCall {
  /** The maximum total size of the rows that are buffered for sorting or sending. */
  private static final long BYTES_MAX = 64 << 20;

  private final RangeRequest request;
  private final Keys keys;
  private final ShardHistory history;
  private final List<RowRevision> rows = new ArrayList<>();
  private long count;
  private long bytes;

  RangeCall(RangeRequest request, Keys keys, ShardHistory history) {
    this.request = request;
    this.keys = keys;
    this.history = history;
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

  /** Builds the response, without its header, from the given page and all following pages. */
  CompletionStage<RangeResponse.Builder> from(RangeResult page) {
    count += page.getCount();
    page.getRowsList().stream().filter(this::passes).forEach(this::keep);
    if (!page.hasNext()) {
      return completedFuture(response());
    }
    Range.Builder next = page.getNext().toBuilder().clearLimit();
    if (endsEarly(request) && rows.size() > request.getLimit()) {
      next.setCountOnly(true);
    }
    return history.range(next.build()).thenCompose(result -> from(result.getRange()));
  }

  private void keep(RowRevision row) {
    bytes += row.getSerializedSize();
    if (bytes > BYTES_MAX) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription(
              "capstan: the range has more than %d MiB; read it in key order, with a limit"
                  .formatted(BYTES_MAX >> 20))
          .asRuntimeException();
    }
    rows.add(row);
  }

  private boolean passes(RowRevision row) {
    return isWithin(row.getModified(), request.getMinModRevision(), request.getMaxModRevision())
        && isWithin(
            row.getCreated(), request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  private static boolean isWithin(long revision, long min, long max) {
    return revision >= min && (max == 0 || revision <= max);
  }

  private RangeResponse.Builder response() {
    Comparator<RowRevision> order =
        switch (request.getSortTarget()) {
          case VERSION -> Comparator.comparingLong(RowRevision::getWrites);
          case CREATE -> Comparator.comparingLong(RowRevision::getCreated);
          case MOD -> Comparator.comparingLong(RowRevision::getModified);
          case VALUE -> Comparator.comparing(RowRevision::getValue, KeyRanges.ORDER);
          case KEY, UNRECOGNIZED -> Comparator.comparing(RowRevision::getKey, KeyRanges.ORDER);
        };
    rows.sort(request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order);
    boolean more = request.getLimit() > 0 && rows.size() > request.getLimit();
    RangeResponse.Builder response = RangeResponse.newBuilder().setCount(count).setMore(more);
    for (RowRevision row : more ? rows.subList(0, (int) request.getLimit()) : rows) {
      response.addKvs(
          keys.toEtcd(request.getKeysOnly() ? row.toBuilder().clearValue().build() : row));
    }
    return response;
  }
}
