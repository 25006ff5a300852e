package shop;

import static org.springframework.http.HttpStatus.CONFLICT;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Entry;
import io.capstan.Keyspace;
import io.capstan.TransactionContext;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import shop.Catalog.Product;

/** The units left of each product, at STRONG: without a majority, nothing is sold. */
@RestController
class Stock {
  private final Keyspace<String, Long> units;

  Stock(Capstan capstan) {
    units = capstan.keyspace("shop-stock", Codec.utf8(), Codec.number());
  }

  @GetMapping("/api/stock")
  Served<Map<String, Long>> list() {
    return Served.by(
        receipts ->
            units.receipts(receipts).scan().collect(Collectors.toMap(Entry::key, Entry::value)));
  }

  /** Takes units as part of a transaction, or aborts it if too few are left. */
  void take(TransactionContext tx, Product product, long quantity) {
    long left = tx.get(units, product.id()).orElse(0L);
    if (left < quantity) {
      throw new ResponseStatusException(CONFLICT, product.name() + ": " + left + " left in stock.");
    }
    tx.put(units, product.id(), left - quantity);
  }

  boolean isListed(Product product) {
    return units.exists(product.id());
  }

  void addIfUnlisted(Product product, long quantity) {
    units.putIfAbsent(product.id(), quantity);
  }
}
