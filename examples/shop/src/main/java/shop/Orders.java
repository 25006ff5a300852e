package shop;

import static org.springframework.http.HttpStatus.BAD_REQUEST;
import static org.springframework.http.HttpStatus.CONFLICT;
import static org.springframework.http.HttpStatus.TOO_MANY_REQUESTS;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Entry;
import io.capstan.Key;
import io.capstan.Keyspace;
import io.capstan.OutOfBoundsException;
import io.capstan.Session;
import io.capstan.TransactionContext;
import io.capstan.Watch;
import io.capstan.spring.CapstanJson;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import shop.Catalog.Product;

/**
 * Checkout in one transaction, and order history at SESSION. The starter carries each browser's
 * {@link Session} in a cookie, so customers see their own orders on every instance.
 */
@RestController
class Orders {
  record Line(Product product, long quantity) {}

  enum Status {
    OPEN,
    SHIPPED
  }

  record Order(
      UUID id, String customer, Instant placed, List<Line> lines, @Nullable Status status) {
    Order with(Status next) {
      return new Order(id, customer, placed, lines, next);
    }
  }

  static final int ORDERS_PER_DAY_MAX = 25;

  private final Capstan capstan;
  private final Catalog catalog;
  private final Stock stock;

  /**
   * Each order under its id, where it never changes, and under its time, where it has a status. An
   * index on the status therefore lists it once. All keys of a customer are in one shard.
   */
  private final Keyspace<Key, Order> orders;

  Orders(Capstan capstan, CapstanJson json, Catalog catalog, Stock stock) {
    this.capstan = capstan;
    this.catalog = catalog;
    this.stock = stock;
    this.orders = capstan.keyspace("shop-orders", Codec.tuple(1), json.codec(Order.class));
  }

  @GetMapping("/api/orders")
  Served<List<Order>> latest(Session session, HttpServletRequest request) {
    Key history = Key.of(Logins.customer(request), "by-time");
    return Served.by(receipts -> {
      var page = orders.in(session).receipts(receipts).reversed().range(history).page(20);
      return page.items().stream().map(Entry::value).toList();
    });
  }

  /**
   * Buys the quantities that the customer saw, rather than the stored cart, which may still merge
   * with other changes. The browser chooses the id, so repeating the request orders nothing twice.
   */
  @PutMapping("/api/orders/{id}")
  Order checkOut(
      @PathVariable UUID id,
      @RequestBody Map<String, Long> quantities,
      Session session,
      HttpServletRequest request) {
    String customer = Logins.customer(request);
    return place(new Order(id, customer, Instant.now(), lines(quantities), null), session);
  }

  Order place(Order order, Session session) {
    try {
      return capstan.transactions().in(session).call(tx -> placeOnce(tx, order));
    } catch (OutOfBoundsException e) {
      String name = catalog.get((String) e.key()).name();
      throw new ResponseStatusException(CONFLICT, name + ": " + e.value() + " left in stock.");
    }
  }

  private Order placeOnce(TransactionContext tx, Order order) {
    Optional<Order> earlier = tx.get(orders, byId(order));
    if (earlier.isPresent()) {
      return earlier.get();
    }
    checkDailyLimit(tx, order);
    order.lines().forEach(line -> stock.take(tx, line.product(), line.quantity()));
    tx.put(orders, byId(order), order);
    tx.put(orders, byTime(order), order.with(Status.OPEN));
    return order;
  }

  static Key byId(Order order) {
    return byId(order.customer(), order.id());
  }

  static Key byId(String customer, UUID id) {
    return Key.of(customer, "by-id", id);
  }

  static Key byTime(Order order) {
    return Key.of(order.customer(), "by-time", order.placed(), order.id());
  }

  Keyspace<Key, Order> in(Session session) {
    return orders.in(session);
  }

  Watch<Key, Order> watch() {
    return orders.watch();
  }

  /** Counts recent orders. A concurrent checkout changes the range, so the limit always holds. */
  private void checkDailyLimit(TransactionContext tx, Order order) {
    Instant dayAgo = order.placed().minus(Duration.ofDays(1));
    var newestFirst = orders.reversed().range(Key.of(order.customer(), "by-time"));
    long recent =
        tx.scan(newestFirst, ORDERS_PER_DAY_MAX).stream()
            .filter(earlier -> earlier.value().placed().isAfter(dayAgo))
            .count();
    if (recent == ORDERS_PER_DAY_MAX) {
      throw new ResponseStatusException(
          TOO_MANY_REQUESTS, "You can place " + ORDERS_PER_DAY_MAX + " orders per day.");
    }
  }

  private List<Line> lines(Map<String, Long> quantities) {
    if (quantities.isEmpty()) {
      throw new ResponseStatusException(BAD_REQUEST, "Your cart is empty.");
    }
    List<Line> lines = new ArrayList<>();
    quantities.forEach(
        (id, quantity) -> lines.add(new Line(catalog.get(id), Carts.checked(quantity))));
    return lines;
  }
}
