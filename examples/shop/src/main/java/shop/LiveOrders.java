package shop;

import static org.springframework.web.servlet.mvc.method.annotation.SseEmitter.event;

import io.capstan.Bookmark;
import io.capstan.CapstanException;
import io.capstan.ChangeEvent;
import io.capstan.Key;
import io.capstan.UnavailableException;
import io.capstan.WatchHandle;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;
import shop.Orders.Line;
import shop.Orders.Order;

/**
 * New orders from all instances, as server-sent events. Each browser has a watch of the change
 * feed. An event's id is its bookmark, so a browser that reconnects to any instance misses nothing.
 */
@RestController
class LiveOrders {
  /** The public part of an order. */
  record Sale(Instant placed, List<Line> lines) {}

  /** Ends the streams of browsers that have left. The others reconnect. */
  private static final Duration STREAM_LIFETIME = Duration.ofMinutes(5);

  private final Orders orders;
  private final Set<WatchHandle> watches = ConcurrentHashMap.newKeySet();

  LiveOrders(Orders orders) {
    this.orders = orders;
  }

  @GetMapping("/api/live-orders")
  SseEmitter stream(@RequestHeader(name = "Last-Event-ID", defaultValue = "") String lastId) {
    SseEmitter browser = new SseEmitter(STREAM_LIFETIME.toMillis());
    try {
      Bookmark start = lastId.isEmpty() ? orders.watch().bookmark() : Bookmark.parse(lastId);
      send(browser, event().id(start.toString()).reconnectTime(500));
      WatchHandle watch = orders.watch().from(start).listenEvents(change -> show(browser, change));
      send(browser, event().name("live").data("true"));
      watches.add(watch);
      browser.onTimeout(browser::complete);
      browser.onCompletion(watch::close);
      watch
          .ended()
          .whenComplete((done, failure) -> {
            watches.remove(watch);
            end(browser, watch.failure().orElse(null));
          });
    } catch (CapstanException | IllegalArgumentException e) {
      end(browser, e); // after an HTTP error, a browser would not reconnect
    }
    return browser;
  }

  private static void show(SseEmitter browser, ChangeEvent<Key, Order> change) {
    change
        .value()
        .filter(order -> change.key().equals(Orders.byId(order)))
        .map(order -> new Sale(order.placed(), order.lines()))
        .ifPresent(sale -> send(browser, event().id(change.bookmark().toString()).data(sale)));
  }

  /**
   * Ends a stream. If the bookmark is unusable, as after a restore, the browser starts from now.
   */
  private static void end(SseEmitter browser, @Nullable Throwable failure) {
    if (failure != null && !(failure instanceof UnavailableException)) {
      send(browser, event().id(""));
    }
    browser.complete();
  }

  private static void send(SseEmitter browser, SseEmitter.SseEventBuilder event) {
    try {
      browser.send(event);
    } catch (IOException | IllegalStateException e) {
      // The browser has left, and the completion callback closes its watch.
    }
  }

  /** Ends the streams, for which a graceful shutdown would wait. */
  @EventListener(ContextClosedEvent.class)
  void close() {
    watches.forEach(WatchHandle::close);
  }
}
