package io.capstan.server.frontend.rest;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.crdt.EntryIds;
import io.capstan.ring.PartKey;
import io.capstan.server.config.HttpConfig;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.SessionRoute;
import io.capstan.server.frontend.rest.consumers.ConsumerRoutes;
import io.capstan.server.frontend.rest.crdt.CollectionRoutes;
import io.capstan.server.frontend.rest.crdt.CounterRoutes;
import io.capstan.server.frontend.rest.keyspaces.IndexRoutes;
import io.capstan.server.frontend.rest.keyspaces.KeyspaceRoutes;
import io.capstan.server.frontend.rest.rows.BatchRoute;
import io.capstan.server.frontend.rest.rows.KeyRoutes;
import io.capstan.server.frontend.rest.rows.RangeDeleteRoute;
import io.capstan.server.frontend.rest.rows.ScanRoute;
import io.capstan.server.frontend.rest.rows.TransactRoute;
import io.capstan.server.frontend.rest.watch.WatchRoute;
import io.capstan.server.security.KeyspaceAdministration;
import java.util.concurrent.CompletionStage;

/** The code behind each route. Thread-safe; never blocks. */
final class Handlers implements AutoCloseable {
  private final BulkWork work;
  private final WatchRoute watches;
  private final KeyspaceRoutes keyspaces;
  private final IndexRoutes indexes;
  private final ConsumerRoutes consumers;
  private final CounterRoutes counters = new CounterRoutes();
  private final CollectionRoutes sets;
  private final CollectionRoutes maps;

  Handlers(HttpConfig config, KeyspaceAdministration administration) {
    this.work = new BulkWork(config);
    this.watches = new WatchRoute(config, work);
    this.keyspaces = new KeyspaceRoutes(administration);
    this.indexes = new IndexRoutes(administration);
    this.consumers = new ConsumerRoutes(administration, work);
    EntryIds ids = new EntryIds();
    this.sets = new CollectionRoutes(PartKey.Kind.ELEMENT, ids, work);
    this.maps = new CollectionRoutes(PartKey.Kind.FIELD, ids, work);
  }

  CompletionStage<WebResponse> serve(Route route, Call call) {
    if (route.resolvesKeyspace() && !call.backend.state().hasKeyspace(call.keyspaceName())) {
      return call.backend
          .timers()
          .delay(call.backend.gateway().expectNewKeyspace())
          .thenCompose(elapsed -> dispatch(route, call));
    }
    return dispatch(route, call);
  }

  private CompletionStage<WebResponse> dispatch(Route route, Call call) {
    return switch (route) {
      case OPENAPI -> completedFuture(OpenApiDocument.RESPONSE);
      case SESSION -> SessionRoute.serve(call, work);
      case KEYSPACES -> completedFuture(keyspaces.list(call));
      case GET_KEYSPACE -> completedFuture(keyspaces.get(call));
      case ENSURE_KEYSPACE -> keyspaces.ensure(call);
      case DROP_KEYSPACE -> keyspaces.drop(call);
      case SCAN -> new ScanRoute(call, work).scan();
      case QUERY -> new ScanRoute(call, work).query();
      case INDEXES -> indexes.list(call);
      case GET_INDEX -> indexes.get(call);
      case CREATE_INDEX -> indexes.create(call);
      case DROP_INDEX -> indexes.drop(call);
      case GET, HEAD -> KeyRoutes.get(call);
      case PUT -> KeyRoutes.put(call);
      case DELETE -> KeyRoutes.delete(call);
      case DELETE_RANGE -> new RangeDeleteRoute(call, work).serve();
      case INCREMENT -> KeyRoutes.increment(call);
      case TOUCH -> KeyRoutes.touch(call);
      case BATCH -> new BatchRoute(call, work).serve();
      case TRANSACT -> new TransactRoute(call, work).serve();
      case WATCH -> watches.serve(call);
      case POLL_CONSUMER -> consumers.poll(call);
      case FAIL_CONSUMER -> consumers.failure(call);
      case LEAVE_CONSUMER -> consumers.leave(call);
      case GET_COUNTER -> counters.get(call);
      case ADD_TO_COUNTER -> counters.add(call);
      case DELETE_COUNTER -> counters.delete(call);
      case GET_SET -> sets.get(call);
      case ADD_ELEMENT -> sets.put(call);
      case REMOVE_ELEMENT -> sets.remove(call);
      case GET_MAP -> maps.get(call);
      case PUT_FIELD -> maps.put(call);
      case REMOVE_FIELD -> maps.remove(call);
    };
  }

  @Override
  public void close() {
    work.close();
  }
}
