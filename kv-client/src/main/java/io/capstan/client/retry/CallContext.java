package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.ClusterViews;
import io.capstan.client.routing.Leaders;
import io.capstan.client.routing.Locality;
import io.capstan.client.routing.NodeHealths;
import io.capstan.client.routing.Router;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.Stamps;
import io.capstan.client.session.WriteIds;
import io.capstan.client.transport.Nodes;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.ResponseFrame;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The components shared by all calls of one client, each of which is thread-safe. */
final class CallContext {
  final ClusterViews views;
  final Leaders leaders;
  final NodeHealths healths;
  final Router router;
  final Nodes nodes;
  final Locality locality;
  final HeldToken token;
  final WriteIds ids;
  final Stamps stamps;
  final StampLag lag;
  final Envelope envelope;
  final Settler settler;
  final Backoff backoff;
  final CallLimit limit;
  final Hedges hedges = new Hedges();
  final Ticker ticker;
  final Timers timeouts;

  /** The number of calls in flight, excluding hedges and uncounted calls. */
  private final AtomicInteger inFlight = new AtomicInteger();

  final LiveCalls live;

  /** Once set, calls fail at their next step. */
  private volatile boolean closed;

  private volatile @Nullable Consumer<Request> writeListener;

  CallContext(
      Cluster cluster,
      HeldToken token,
      WriteIds ids,
      Stamps stamps,
      StampLag lag,
      Backoff backoff,
      CallLimit limit,
      Ticker ticker,
      Timers timeouts) {
    this.views = cluster.views();
    this.leaders = cluster.leaders();
    this.healths = cluster.healths();
    this.router = cluster.router();
    this.nodes = cluster.nodes();
    this.locality = cluster.locality();
    this.token = token;
    this.ids = ids;
    this.stamps = stamps;
    this.lag = lag;
    this.envelope = new Envelope(token, ticker, locality.region());
    this.backoff = backoff;
    this.limit = limit;
    this.ticker = ticker;
    this.timeouts = timeouts;
    this.live = new LiveCalls(ticker, limit, inFlight);
    this.settler = new Settler(request -> Call.uncounted(this, request).start(), ticker);
  }

  /** Updates the request's session from a response. */
  void answered(Request request, ResponseFrame.Item answer) {
    ClusterView view = views.current();
    boolean hasUnsettled = envelope.answered(view, request, answer);
    if (view != null && hasUnsettled) {
      settler.sawUnsettled(envelope.token(request), view, request);
    }
  }

  /** Registers a call with the sweep and, if {@code counts}, with the limit on calls in flight. */
  void started(Call call, boolean counts) {
    live.add(call);
    if (counts) {
      inFlight.incrementAndGet();
    }
    backoff.requestStarted();
  }

  void ended(Call call) {
    live.remove(call);
  }

  int inFlight() {
    return inFlight.get();
  }

  /** Completes a counted call, first freeing its slot so that the caller can start another. */
  void completeCounted(BooleanSupplier completion) {
    inFlight.decrementAndGet();
    if (!completion.getAsBoolean()) { // the other call of a hedged get completed first
      inFlight.incrementAndGet();
    }
  }

  void onWriteEnd(Consumer<Request> listener) {
    writeListener = listener;
  }

  /** Notifies the listener, if the request is a write. */
  void beforeCompletion(Request request) {
    Consumer<Request> listener = writeListener;
    if (listener != null && request.isWrite()) {
      listener.accept(request);
    }
  }

  boolean isClosed() {
    return closed;
  }

  void close() {
    closed = true;
    live.close();
  }
}
