package io.capstan.server.coordinator;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.PageQuorum.Need;
import io.capstan.server.replication.quorum.PageRequest;
import io.capstan.server.replication.quorum.RowPage;
import io.capstan.server.replication.quorum.SliceQuorums;
import io.capstan.server.storage.ScanOrder;
import io.capstan.session.SessionToken;
import io.capstan.v1.Level;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Paged scans in EVENTUAL keyspaces, in key order across the requested slices. Thread-safe.
 *
 * <p>A page does not raise the session's read floors, because the next page and all reads of other
 * keys would then need every replica. It does advance the session's time, so the next write is
 * later than every row and tombstone in the page, even if their writers' clocks were ahead.
 *
 * <p>Each slice is read with the same quorum as a get. At level SESSION, all replicas are read if
 * the session has seen an unsettled row in the slice, because the token does not say which keys a
 * page should contain. Tombstones are filtered out, so an empty page is not necessarily the last.
 */
final class EventualScans {
  private final SliceQuorums quorum;
  private final ClockSkew skew;
  private final Executor workers;

  /** Merges pages on {@code workers}, as merging is too slow for the threads that receive them. */
  EventualScans(SliceQuorums quorum, ClockSkew skew, Executor workers) {
    this.quorum = quorum;
    this.skew = skew;
    this.workers = workers;
  }

  CompletionStage<Response> scan(EventualContext context) {
    Level level = level(context);
    Scan scan = Scans.of(context.request().operation());
    List<Need> needs = needs(context, scan, level);
    PageRequest page = page(context, scan);
    RequestSpans.noteLevel(context.request().span(), level);
    return quorum
        .under(context.request().span())
        .pages(page, needs, context.request().deadlineNanos())
        .thenApplyAsync(
            pages -> {
              RowPage merged =
                  RowPage.merge(pages.values(), page.order(), page.rows(), page.bytes());
              return new Response(
                  header(context, level, merged, pages.keySet(), needs.get(0).count()),
                  Scans.outcome(result(merged, page.order()), page.order()));
            },
            workers);
  }

  /**
   * Returns the consistency level at which the scan is served. Registers are only linearizable
   * individually, so a keyspace default of STRONG becomes SESSION.
   *
   * @throws CapstanException LEVEL_UNSUPPORTED if the request asks for STRONG
   */
  private static Level level(EventualContext context) {
    Level level = EventualReads.level(context);
    if (context.header().getLevel() == Level.LEVEL_STRONG) {
      throw CapstanException.of(
          Failure.LEVEL_UNSUPPORTED,
          "keyspace '%s' supports STRONG gets but no STRONG scans. Scan at level session, then get the rows that must be up to date"
              .formatted(context.keyspace().getName()));
    }
    return level == Level.LEVEL_STRONG ? Level.LEVEL_SESSION : level;
  }

  /** Returns the quorum requirement of each requested slice, in request order. */
  private static List<Need> needs(EventualContext context, Scan scan, Level level) {
    if (scan.getSlicesCount() == 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a scan of an EVENTUAL keyspace must specify its slices");
    }
    SessionToken session = context.session();
    boolean sessionLevel = level == Level.LEVEL_SESSION;
    List<Need> needs = new ArrayList<>();
    for (int slice : scan.getSlicesList()) {
      List<String> replicas = context.replicas(slice);
      int count =
          sessionLevel && session.hasKeyIn(context.incarnation(), slice)
              ? replicas.size()
              : EventualReads.needed(context, level, session, replicas.size());
      needs.add(new Need(replicas, count));
    }
    return needs;
  }

  private static PageRequest page(EventualContext context, Scan scan) {
    return new PageRequest(
        context.incarnation(),
        scan.getSlicesList(),
        scan.getPrefix(),
        scan.getStart(),
        scan.getEnd(),
        Scans.order(context.request().operation()),
        scan.getLimit() == 0 ? Limits.SCAN_ROWS_MAX : scan.getLimit(),
        Limits.SCAN_BYTES_MAX,
        scan.getKeysOnly());
  }

  private ScanResult result(RowPage page, ScanOrder order) {
    ClockSkew.Judge expiry = skew.expiryCheck();
    var result = ScanResult.newBuilder();
    for (RowPage.Entry entry : page.rows()) {
      if (expiry.isLive(entry.row())) {
        result
            .addRowsBuilder()
            .setKey(entry.key())
            .setValue(entry.row().payload())
            .setExpiresAtMillis(entry.row().expiryMillis())
            .setVersion(EventualContext.bytes(LastWriteWins.stamp(entry.row())));
      }
    }
    if (page.next() != null) {
      result.setNext(Scans.next(page.next(), order));
    }
    return result.build();
  }

  private static OutcomeHeader header(
      EventualContext context, Level given, RowPage page, Set<String> nodes, int needed) {
    var header = OutcomeHeader.newBuilder();
    page.rows().stream()
        .map(entry -> LastWriteWins.stamp(entry.row()))
        .max(Comparator.naturalOrder())
        .ifPresent(latest -> header.setSession(context.seenTime(latest)));
    if (context.header().getWantReceipt()) {
      int shard = Scans.of(context.request().operation()).getSlices(0);
      header.setReceipt(context.receipt(shard, nodes, needed).setLevelGiven(given));
    }
    return header.build();
  }
}
