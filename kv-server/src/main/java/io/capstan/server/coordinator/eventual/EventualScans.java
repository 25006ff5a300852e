package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.Quorums;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.scheduling.KeyspaceScheduler;
import io.capstan.server.storage.ScanOrder;
import io.capstan.session.SessionToken;
import io.capstan.v1.Level;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Paged scans in EVENTUAL keyspaces, in key order across the requested slices. Thread-safe.
 *
 * <p>A page does not raise the floors of its keys, because the next page and all reads of other
 * keys would then need every replica. It does advance the session's time, so the next write is
 * later than every row and tombstone in the page, even if their writers' clocks were ahead. At
 * level SESSION, it also makes the session's later reads of the keyspace query a majority.
 *
 * <p>Each slice is read with the same quorum as a get. At level SESSION, all replicas are read if
 * the session has seen an unsettled row in the slice, because the token does not say which keys a
 * page should contain. A page skips a bounded number of tombstones ({@link PageFill}), so an empty
 * page is not necessarily the last.
 */
public final class EventualScans {
  /** A page starts no further read after its timeout divided by this. */
  private static final int FILL_TIME_DIVISOR = 4;

  private final SliceQuorums quorum;
  private final ClockSkew skew;
  private final Ticker ticker;
  private final KeyspaceScheduler workers;
  private final CrdtPages crdtPages;

  /** The presentation of the stored pages of a keyspace with siblings. */
  public interface CrdtPages {
    /**
     * Wraps a quorum read of stored pages, so that each CRDT appears as its part rows.
     *
     * @param needs the quorum of each slice of the scan, in request order
     */
    Function<PageRequest, CompletionStage<Map<String, RowPage>>> expanding(
        EventualContext context,
        List<QuorumRule> needs,
        Function<PageRequest, CompletionStage<Map<String, RowPage>>> stored);
  }

  /** Merges pages on {@code workers}, as merging is too slow for the threads that receive them. */
  public EventualScans(
      SliceQuorums quorum,
      CrdtPages crdtPages,
      ClockSkew skew,
      Ticker ticker,
      KeyspaceScheduler workers) {
    this.quorum = quorum;
    this.skew = skew;
    this.ticker = ticker;
    this.workers = workers;
    this.crdtPages = crdtPages;
  }

  /** The wait for a page's memory. */
  public interface Admission {
    /** Starts a read with a context that is charged for its rows. */
    CompletionStage<OperationResponse> admit(
        Function<EventualContext, CompletionStage<OperationResponse>> read);
  }

  /**
   * Reads a page. A page of one slice from one replica is read and answered within a single task on
   * a worker, and reserves memory only for that task.
   */
  public CompletionStage<OperationResponse> scan(EventualContext context, Admission memory) {
    Level level = level(context);
    List<QuorumRule> needs = needs(context, Scans.of(context.request().operation()), level);
    if (needs.size() > 1 || !needs.get(0).isAnyOne() || context.keyspace().getSiblings()) {
      return memory.admit(charged -> scan(charged, level, needs, false));
    }
    return CompletableFuture.completedFuture(context)
        .thenComposeAsync(
            queued -> {
              requireTimeLeft(queued);
              return memory.admit(charged -> scan(charged, level, needs, true));
            },
            workers.of(context.incarnation()));
  }

  private void requireTimeLeft(EventualContext context) {
    if (context.request().deadlineNanos() - ticker.nanos() <= 0) {
      throw CapstanException.of(
          Failure.OVERLOADED,
          "the scan waited until its deadline behind others of its keyspace; send fewer scans at once");
    }
  }

  private CompletionStage<OperationResponse> scan(
      EventualContext context, Level level, List<QuorumRule> needs, boolean inline) {
    Scan scan = Scans.of(context.request().operation());
    PageRequest request = page(context, scan, inline);
    RequestSpans.noteLevel(context.request().span(), level);
    ClockSkew.Judge expiry = skew.expiryCheck();
    PageFill fill = new PageFill(request, expiry::isLive);
    return mergedPage(context, needs, request, fill)
        .thenApply(merged ->
            new OperationResponse(
                header(context, level, merged, fill, needs.get(0)),
                Scans.outcome(
                    result(merged, request.order(), scan.getKeysOnly(), expiry), request.order())));
  }

  /** Returns the newest row of each key in the page, including tombstones and expired rows. */
  private CompletionStage<RowPage> mergedPage(
      EventualContext context, List<QuorumRule> needs, PageRequest first, PageFill fill) {
    long deadlineNanos = context.request().deadlineNanos();
    long nowNanos = ticker.nanos();
    long stopNanos = nowNanos + (deadlineNanos - nowNanos) / FILL_TIME_DIVISOR;
    SliceQuorums traced = context.reading(quorum);
    Function<PageRequest, CompletionStage<Map<String, RowPage>>> stored =
        request -> traced.pages(request, needs, deadlineNanos);
    return read(
        first,
        context.keyspace().getSiblings() ? crdtPages.expanding(context, needs, stored) : stored,
        fill,
        stopNanos);
  }

  private CompletionStage<RowPage> read(
      PageRequest request,
      Function<PageRequest, CompletionStage<Map<String, RowPage>>> replicas,
      PageFill fill,
      long stopNanos) {
    CompletableFuture<Map<String, RowPage>> responses =
        replicas.apply(request).toCompletableFuture();
    boolean isOnWorker = request.inline() && responses.isDone();
    return responses.thenComposeAsync(
        pages -> {
          fill.add(request, pages);
          return fill.nextRead()
              .filter(next -> ticker.nanos() - stopNanos < 0)
              .map(next -> read(next, replicas, fill, stopNanos))
              .orElseGet(() -> CompletableFuture.completedFuture(fill.page()));
        },
        isOnWorker ? Runnable::run : workers.of(request.keyspaceIncarnation()));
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
  private static List<QuorumRule> needs(EventualContext context, Scan scan, Level level) {
    if (scan.getSlicesCount() == 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a scan of an EVENTUAL keyspace must specify its slices");
    }
    SessionToken session = context.session();
    RequestQuorum rules = RequestQuorum.ofRead(context, level, session);
    boolean sessionLevel = level == Level.LEVEL_SESSION;
    List<QuorumRule> needs = new ArrayList<>(scan.getSlicesCount());
    Map<QuorumRule, QuorumRule> distinct =
        new HashMap<>(); // keeps a queued scan of many slices small
    for (int slice : scan.getSlicesList()) {
      QuorumRule need =
          sessionLevel
                  && session
                      .latestUnsettledIn(context.incarnation(), slice)
                      .filter(stamp -> stamp.time().millis() >= context.gcHorizonMillis(slice))
                      .isPresent()
              ? QuorumRule.all(context.replicas(slice))
              : rules.read(slice);
      needs.add(distinct.computeIfAbsent(need, Function.identity()));
    }
    return needs;
  }

  private static PageRequest page(EventualContext context, Scan scan, boolean inline) {
    return new PageRequest(
        context.incarnation(),
        scan.getSlicesList(),
        scan.getPrefix(),
        scan.getStart(),
        scan.getEnd(),
        Scans.order(context.request().operation()),
        scan.getLimit() == 0 ? Limits.SCAN_ROWS_MAX : scan.getLimit(),
        Limits.SCAN_BYTES_MAX,
        // Only the payload of a state row says which parts it stands for.
        scan.getKeysOnly() && !context.keyspace().getSiblings(),
        Subranges.ALL,
        PageRequest.NO_TIMEOUT,
        inline);
  }

  private static ScanResult result(
      RowPage page, ScanOrder order, boolean keysOnly, ClockSkew.Judge expiry) {
    var result = ScanResult.newBuilder();
    for (RowPage.Entry entry : page.rows()) {
      if (expiry.isLive(entry.row())) {
        result.addRows(
            ScanResult.Row.newBuilder()
                .setKey(entry.key())
                .setValue(keysOnly ? ByteString.EMPTY : entry.row().payload())
                .setExpiresAtMillis(entry.row().expiryMillis())
                .setVersion(EventualContext.bytes(LastWriteWins.stamp(entry.row()))));
      }
    }
    if (page.next() != null) {
      result.setNext(Scans.next(page.next(), order));
    }
    return result.build();
  }

  private static OutcomeHeader header(
      EventualContext context, Level given, RowPage page, PageFill fill, QuorumRule need) {
    int replicas = need.replicas().size();
    // If a majority is all replicas, each of them has every row that a majority has.
    boolean needsMajority =
        given == Level.LEVEL_SESSION
            && (need.isRegional() || Quorums.majority(replicas) < replicas);
    var header = OutcomeHeader.newBuilder();
    Stamp latest = null;
    for (RowPage.Entry entry : page.rows()) {
      Stamp stamp = LastWriteWins.stamp(entry.row());
      latest = latest == null || stamp.compareTo(latest) > 0 ? stamp : latest;
    }
    if (latest != null) {
      header.setSession(
          needsMajority ? sessionToken(context, latest, fill) : context.seenTime(latest));
    }
    if (context.header().getWantReceipt()) {
      int shard = Scans.of(context.request().operation()).getSlices(0);
      header.setReceipt(context.receipt(shard, fill.nodes(), need.size()).setLevelGiven(given));
    }
    return header.build();
  }

  /** Returns the token of a SESSION page, whose time covers the rows that a majority may lack. */
  private static ByteString sessionToken(EventualContext context, Stamp latest, PageFill fill) {
    RequestQuorum rules = RequestQuorum.ofRead(context, Level.LEVEL_SESSION, context.session());
    ByteString settled = context.seenSettled(rules.scope(), latest);
    return fill.latestUnsettled((key, nodes) -> context.isSettled(rules, key, nodes))
        .map(stamp ->
            ByteString.copyFrom(context.state().session(settled).withTime(stamp).toBytes()))
        .orElse(settled);
  }
}
