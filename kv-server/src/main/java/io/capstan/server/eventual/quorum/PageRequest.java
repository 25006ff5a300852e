package io.capstan.server.eventual.quorum;

import com.google.protobuf.ByteString;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.storage.ScanOrder;
import java.util.List;

/**
 * A request for one page of a scan.
 *
 * @param slices the slices to scan, all held by the target replica
 * @param prefix the required key prefix; empty matches all keys
 * @param start the inclusive lower bound; empty means unbounded
 * @param end the exclusive upper bound; empty means unbounded
 * @param order the scan direction
 * @param rows the maximum number of rows
 * @param bytes the size of keys and payloads at which the page ends early
 * @param versionsOnly whether to omit payloads
 * @param subranges the subranges of the slices to include
 * @param timeoutMillis how long the caller waits for the page
 * @param inline whether this node's replica reads on the calling thread. Later pages do not inherit
 *     this
 */
public record PageRequest(
    int keyspaceIncarnation,
    List<Integer> slices,
    ByteString prefix,
    ByteString start,
    ByteString end,
    ScanOrder order,
    int rows,
    long bytes,
    boolean versionsOnly,
    Subranges subranges,
    long timeoutMillis,
    boolean inline) {
  public static final long NO_TIMEOUT = Long.MAX_VALUE;

  public PageRequest {
    slices = List.copyOf(slices);
    if (rows < 1 || bytes < 1) {
      throw new IllegalArgumentException("a page of " + rows + " rows, " + bytes + " bytes");
    }
  }

  /** Creates a request that a replica queues for its reader threads. */
  public PageRequest(
      int keyspaceIncarnation,
      List<Integer> slices,
      ByteString prefix,
      ByteString start,
      ByteString end,
      ScanOrder order,
      int rows,
      long bytes,
      boolean versionsOnly,
      Subranges subranges,
      long timeoutMillis) {
    this(
        keyspaceIncarnation,
        slices,
        prefix,
        start,
        end,
        order,
        rows,
        bytes,
        versionsOnly,
        subranges,
        timeoutMillis,
        false);
  }

  /** Creates a request for whole slices, without a timeout. */
  public PageRequest(
      int keyspaceIncarnation,
      List<Integer> slices,
      ByteString prefix,
      ByteString start,
      ByteString end,
      ScanOrder order,
      int rows,
      long bytes,
      boolean versionsOnly) {
    this(
        keyspaceIncarnation,
        slices,
        prefix,
        start,
        end,
        order,
        rows,
        bytes,
        versionsOnly,
        Subranges.ALL,
        NO_TIMEOUT);
  }

  public PageRequest within(long millis) {
    return new PageRequest(
        keyspaceIncarnation,
        slices,
        prefix,
        start,
        end,
        order,
        rows,
        bytes,
        versionsOnly,
        subranges,
        millis,
        inline);
  }

  /** Returns the request for the page that starts at {@code key}, in scan order. */
  public PageRequest from(ByteString key, int rowsMax) {
    boolean forward = order == ScanOrder.FORWARD;
    return new PageRequest(
        keyspaceIncarnation,
        slices,
        prefix,
        forward ? key : start,
        forward ? end : key.concat(ByteString.copyFrom(new byte[1])), // the end is exclusive
        order,
        rowsMax,
        bytes,
        versionsOnly,
        subranges,
        timeoutMillis);
  }

  /** Returns a copy restricted to the given subranges. */
  public PageRequest of(Subranges subset) {
    return new PageRequest(
        keyspaceIncarnation,
        slices,
        prefix,
        start,
        end,
        order,
        rows,
        bytes,
        versionsOnly,
        subset,
        timeoutMillis);
  }
}
