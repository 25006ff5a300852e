package shop;

import static org.springframework.http.HttpStatus.FORBIDDEN;
import static org.springframework.http.HttpStatus.NOT_FOUND;

import io.capstan.Entry;
import io.capstan.Key;
import io.capstan.Keyspace;
import io.capstan.Session;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.UUID;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import shop.Orders.Order;
import shop.Orders.Status;

/**
 * All customers' orders by status. Keys sort by customer, so this look-up uses an index. It reads
 * at SESSION, so an order leaves the list of whoever ships it at once, on every instance.
 */
@RestController
class Warehouse {
  static final String LOGIN = "warehouse";

  private final Orders orders;

  Warehouse(Orders orders) {
    this.orders = orders;
  }

  /** Lists the oldest open orders, or the newest shipped ones. */
  @GetMapping("/api/warehouse")
  Served<List<Order>> list(
      @RequestParam Status status, Session session, HttpServletRequest request) {
    requireStaff(request);
    return Served.by(receipts -> {
      var query = orders.in(session).receipts(receipts).index("by-status").equal(status);
      var page = (status == Status.OPEN ? query : query.reversed()).page(20);
      return page.items().stream().map(Entry::value).toList();
    });
  }

  /** Changes only the order's row. The cluster moves its entry in the index. */
  @PostMapping("/api/warehouse/shipments")
  Order ship(
      @RequestParam String customer,
      @RequestParam UUID id,
      Session session,
      HttpServletRequest request) {
    requireStaff(request);
    Keyspace<Key, Order> rows = orders.in(session);
    return rows.get(Orders.byId(customer, id))
        .map(Orders::byTime)
        .flatMap(key -> rows.update(key, row -> row.map(order -> order.with(Status.SHIPPED))))
        .orElseThrow(() -> new ResponseStatusException(NOT_FOUND, "There is no such order."));
  }

  private static void requireStaff(HttpServletRequest request) {
    if (!Logins.customer(request).equals(LOGIN)) {
      throw new ResponseStatusException(FORBIDDEN, "Please log in as " + LOGIN + ".");
    }
  }
}
