package shop;

import static org.springframework.http.HttpStatus.NOT_FOUND;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Entry;
import io.capstan.Keyspace;
import io.capstan.spring.CapstanJson;
import java.util.List;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** The products, read at EVENTUAL: browsing works while any one node does. */
@RestController
class Catalog {
  record Product(String id, String name, String description, long cents) {}

  private final Keyspace<String, Product> products;

  Catalog(Capstan capstan, CapstanJson json) {
    products = capstan.keyspace("shop-catalog", Codec.utf8(), json.codec(Product.class));
  }

  @GetMapping("/api/products")
  Served<List<Product>> list() {
    return Served.by(receipts -> products.receipts(receipts).scan().map(Entry::value).toList());
  }

  Product get(String id) {
    return products
        .get(id)
        .orElseThrow(() -> new ResponseStatusException(NOT_FOUND, "We do not sell " + id + "."));
  }

  void put(Product product) {
    products.put(product.id(), product);
  }
}
