package io.capstan.server.coordinator.crdt;

import com.google.protobuf.ByteString;
import io.capstan.ring.CrdtKey;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.EventualScans;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.crdt.PartPages;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.scheduling.KeyspaceScheduler;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The pages of a keyspace with siblings, in which CRDTs appear as part rows. Thread-safe. */
final class LegacyPartScans implements EventualScans.CrdtPages {
  private final CrdtSnapshots rows;
  private final KeyspaceScheduler workers;

  LegacyPartScans(CrdtSnapshots rows, KeyspaceScheduler workers) {
    this.rows = rows;
    this.workers = workers;
  }

  /** Returns a read that gives the same merged page for each replica. */
  @Override
  public Function<PageRequest, CompletionStage<Map<String, RowPage>>> expanding(
      EventualContext context,
      List<QuorumRule> needs,
      Function<PageRequest, CompletionStage<Map<String, RowPage>>> stored) {
    return request ->
        stored
            .apply(request)
            .thenComposeAsync(
                pages ->
                    expand(
                            context,
                            needs,
                            request,
                            RowPage.merge(
                                pages.values(), request.order(), request.rows(), request.bytes()))
                        .thenApply(page ->
                            pages.keySet().stream()
                                .collect(Collectors.toMap(node -> node, node -> page))),
                workers.of(context.incarnation()));
  }

  private CompletionStage<RowPage> expand(
      EventualContext context, List<QuorumRule> needs, PageRequest request, RowPage page) {
    ByteString key = PartPages.straddling(request, page).map(CrdtKey::row).orElse(null);
    if (key == null) {
      return CompletableFuture.completedFuture(PartPages.expand(request, page, Optional.empty()));
    }
    QuorumRule need = needs.get(request.slices().indexOf(context.key(key).slice()));
    return rows.row(context, key, need)
        .thenApplyAsync(
            state -> PartPages.expand(request, page, state.map(row -> new RowPage.Entry(key, row))),
            workers.of(context.incarnation()));
  }
}
