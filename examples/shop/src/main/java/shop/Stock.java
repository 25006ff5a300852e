package shop;

import io.capstan.Bounds;
import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Entry;
import io.capstan.Keyspace;
import io.capstan.TransactionContext;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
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
    return Served.by(receipts ->
        units.receipts(receipts).scan().collect(Collectors.toMap(Entry::key, Entry::value)));
  }

  /**
   * Takes units as part of a transaction, which fails if too few are left. The transaction does not
   * read the row, so buyers of one product do not conflict.
   */
  void take(TransactionContext tx, Product product, long quantity) {
    tx.increment(units, product.id(), -quantity, Bounds.atLeast(0));
  }

  boolean isListed(Product product) {
    return units.exists(product.id());
  }

  void addIfUnlisted(Product product, long quantity) {
    units.putIfAbsent(product.id(), quantity);
  }
}
