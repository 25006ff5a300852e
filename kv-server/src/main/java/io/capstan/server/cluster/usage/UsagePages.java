package io.capstan.server.cluster.usage;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.PartKey;
import io.capstan.ring.SliceRanges;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.v1.Keyspace;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.Mode;
import io.capstan.v1.SliceRange;
import io.capstan.v1.UsageCursor;
import io.capstan.v1.UsageGroup;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The pages of MeasureUsage, each of which sums some of this node's rows by group. The node keeps
 * no state between pages, so any replica can continue. Thread-safe.
 */
public final class UsagePages {
  private static final long PAGE_COST = 16 << 20;
  private static final long PAGE_MILLIS = 500;
  private static final long STEP_COST = 64 << 10;
  private static final long RESPONSE_BYTES = 512 << 10;
  private static final int GROUP_BYTES = 16;
  private static final int WAITING_MAX = 16;
  private static final int DEPTH_MAX = 64;

  /** The length of what follows the escaped key in {@link PartKey#prefix}. */
  private static final int PART_SUFFIX_BYTES = 3;

  private final Supplier<ClusterState> cluster;
  private final LocalRows rows;
  private final InstantSource clock;
  private final IoBudget budget;
  private final Executor thread;
  private final Semaphore places = new Semaphore(WAITING_MAX);

  public UsagePages(
      Supplier<ClusterState> cluster,
      LocalRows rows,
      InstantSource clock,
      IoBudget budget,
      Executor thread) {
    this.cluster = cluster;
    this.rows = rows;
    this.clock = clock;
    this.budget = budget;
    this.thread = thread;
  }

  public CompletionStage<MeasureUsageResponse> page(MeasureUsageRequest request) {
    check(request);
    if (!places.tryAcquire()) {
      throw CapstanException.of(
          Failure.OVERLOADED, "this node is measuring too many keyspaces; try again later");
    }
    return CompletableFuture.supplyAsync(() -> measure(request), thread)
        .whenComplete((page, failure) -> places.release());
  }

  private static void check(MeasureUsageRequest request) {
    SliceRange slices = request.getCursor().getSlices();
    if (request.hasCursor() && (slices.getCount() == 0 || !SliceRanges.isValid(slices))) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "the cursor has no valid slices; use one from a previous page");
    }
    if (Integer.compareUnsigned(request.getDepth(), DEPTH_MAX) > 0) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "the depth is above " + DEPTH_MAX);
    }
  }

  private MeasureUsageResponse measure(MeasureUsageRequest request) {
    Keyspace keyspace =
        cluster.get().served(request.getKeyspace(), request.getKeyspaceIncarnation());
    SliceRange wanted = request.hasCursor() ? request.getCursor().getSlices() : SliceRanges.ALL;
    Holding holding = holding(keyspace, wanted.getFirst());
    Page page = new Page(request, keyspace, wanted);
    try (RowStore.View view = rows.store(keyspace).uncachedSnapshot()) {
      if (!holding.equals(holding(keyspace, wanted.getFirst()))) {
        throw notHeld(wanted.getFirst()); // The view may lack rows that have just moved.
      }
      page.read(view, holding);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CapstanException.of(Failure.UNAVAILABLE, "the node is shutting down");
    } catch (CorruptRowException | StoreException | StoreClosedException e) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "this node cannot read its rows (%s); see kv status"
              .formatted(e.getClass().getSimpleName()));
    }
    return page.response();
  }

  private Holding holding(Keyspace keyspace, int slice) {
    return rows.holdings(cluster.get()).apply(keyspace).stream()
        .filter(holding -> SliceRanges.contains(holding.slices(), slice))
        .findFirst()
        .orElseThrow(() -> notHeld(slice));
  }

  private static CapstanException notHeld(int slice) {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "this node has no complete replica of slice %d; ask another node".formatted(slice));
  }

  /** One page while it is read. */
  private final class Page {
    private final MeasureUsageRequest request;
    private final Keyspace keyspace;
    private final SliceRange wanted;
    private final Map<ByteString, UsageGroup.Builder> groups = new HashMap<>();
    private final MeasureUsageResponse.Builder response = MeasureUsageResponse.newBuilder();
    private final long startMillis = clock.millis();
    private long responseBytes;
    private long cost;

    Page(MeasureUsageRequest request, Keyspace keyspace, SliceRange wanted) {
      this.request = request;
      this.keyspace = keyspace;
      this.wanted = wanted;
    }

    /** Reads a STRONG shard, or one EVENTUAL slice after another, until the page is full. */
    void read(RowStore.View view, Holding holding) throws InterruptedException {
      SliceRange held = SliceRanges.intersection(holding.slices(), wanted);
      int done = held.getFirst();
      while (done < SliceRanges.end(held) && !isFull()) {
        Holding part =
            keyspace.getMode() == Mode.MODE_EVENTUAL
                ? Holding.ofEventual(SliceRanges.between(done, done + 1))
                : new Holding(
                    held,
                    holding.first(),
                    holding.last(),
                    holding.isMixed() || !held.equals(holding.slices()));
        byte[] next = readPart(view, part);
        if (next != null) {
          response.addRestBuilder().setSlices(part.slices()).setStart(RowKey.parse(next).rest());
        }
        done = SliceRanges.end(part.slices());
      }
      if (done < SliceRanges.end(wanted)) {
        UsageCursor.Builder rest = request.getCursor().toBuilder();
        response.addRest(rest.setSlices(SliceRanges.between(done, SliceRanges.end(wanted))));
      }
    }

    /** Returns the stored key at which the page became full, or null if the part has ended. */
    private byte @Nullable [] readPart(RowStore.View view, Holding part)
        throws InterruptedException {
      ByteString prefix = storedPrefix();
      ByteString start = request.getCursor().getStart();
      ByteString first = KeyRanges.ORDER.compare(start, prefix) > 0 ? start : prefix;
      byte[] next = Holding.key(keyspace, part.first(), first).toBytes();
      byte[] end = Holding.key(keyspace, part.first(), prefix).toPrefixEndBytes();
      var reader = new LiveRows(view, keyspace, part, clock.millis());
      while (next != null && !isFull()) {
        long before = reader.cost();
        next = reader.read(new KeyRange(next, end), STEP_COST, this::add);
        cost += reader.cost() - before;
        budget.acquire(reader.cost() - before);
      }
      return next;
    }

    private ByteString storedPrefix() {
      if (!keyspace.getSiblings()) {
        return request.getPrefix();
      }
      ByteString parts = PartKey.prefix(request.getPrefix(), PartKey.Kind.VALUE);
      return parts.substring(0, parts.size() - PART_SUFFIX_BYTES);
    }

    private void add(ByteString key, int rows, long bytes, long expiryMillis) {
      UsageGroup.Builder group = groups.computeIfAbsent(KeyGroups.of(key, request), this::newGroup);
      group.setRows(group.getRows() + rows).setBytes(group.getBytes() + bytes);
    }

    private UsageGroup.Builder newGroup(ByteString name) {
      responseBytes += name.size() + GROUP_BYTES;
      return UsageGroup.newBuilder().setName(name);
    }

    private boolean isFull() {
      // A throttled or slow node must still answer within the caller's deadline.
      return cost >= PAGE_COST
          || responseBytes >= RESPONSE_BYTES
          || (cost > 0 && clock.millis() - startMillis > PAGE_MILLIS);
    }

    MeasureUsageResponse response() {
      groups.values().forEach(response::addGroups);
      return response.build();
    }
  }
}
