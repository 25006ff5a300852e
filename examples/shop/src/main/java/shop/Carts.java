package shop;

import static org.springframework.http.HttpStatus.BAD_REQUEST;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Level;
import io.capstan.Maps;
import io.capstan.Quorum;
import io.capstan.Session;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * Carts, as CRDT maps from product to quantity: both sides of a partition accept changes. A cart
 * belongs to a browser rather than to a login, because checking a login needs a majority.
 */
@RestController
class Carts {
  private static final Duration ABANDONED_AFTER = Duration.ofDays(30);

  private final Maps<UUID, String, Long> carts;
  private final Catalog catalog;
  private final boolean regional;

  Carts(Capstan capstan, Catalog catalog, @Value("${capstan.region:}") String region) {
    this.carts = capstan.keyspace("shop-carts", Codec.uuid(), Codec.number()).maps(Codec.utf8());
    this.catalog = catalog;
    this.regional = !region.isEmpty();
  }

  @GetMapping("/api/carts/{cart}")
  Served<Map<String, Long>> get(@PathVariable UUID cart, Session session) {
    return Served.by(receipts -> carts(session).receipts(receipts).get(cart));
  }

  @PutMapping("/api/carts/{cart}/{product}")
  void put(
      @PathVariable UUID cart,
      @PathVariable String product,
      @RequestBody long quantity,
      Session session) {
    carts(session).put(cart, catalog.get(product).id(), checked(quantity), ABANDONED_AFTER);
  }

  @DeleteMapping("/api/carts/{cart}/{product}")
  void remove(@PathVariable UUID cart, @PathVariable String product, Session session) {
    carts(session).remove(cart, product);
  }

  /**
   * Returns the carts for one request. With regions, it waits only for nearby replicas, and the
   * browser's session keeps a customer who changes region from seeing an older cart.
   */
  private Maps<UUID, String, Long> carts(Session session) {
    return regional ? carts.waitingFor(Quorum.LOCAL_MAJORITY).at(Level.SESSION).in(session) : carts;
  }

  static long checked(@Nullable Long quantity) {
    if (quantity == null || quantity < 1 || quantity > 99) {
      throw new ResponseStatusException(BAD_REQUEST, "Choose a quantity from 1 to 99.");
    }
    return quantity;
  }
}
