package shop;

import jakarta.annotation.PostConstruct;
import org.springframework.stereotype.Component;
import shop.Catalog.Product;

/** The products of a new shop. Restarts and further instances change neither prices nor stock. */
@Component
class SampleProducts {
  private final Catalog catalog;
  private final Stock stock;

  SampleProducts(Catalog catalog, Stock stock) {
    this.catalog = catalog;
    this.stock = stock;
  }

  @PostConstruct
  void addMissing() {
    add(new Product("anchor", "Anchor", "Galvanized steel, 10 kg", 129_00), 12);
    add(new Product("bell", "Ship's bell", "Cast brass, with a lanyard", 84_50), 3);
    add(new Product("compass", "Compass", "Gimballed, with a night light", 59_00), 25);
    add(new Product("lantern", "Storm lantern", "Burns for 20 hours", 32_00), 40);
    add(new Product("rope", "Mooring rope", "Three strands, 20 m", 24_90), 200);
    add(new Product("shackle", "Shackle", "Stainless steel, 8 mm", 4_20), 500);
  }

  private void add(Product product, long quantity) {
    if (!stock.isListed(product)) {
      catalog.put(product);
      stock.addIfUnlisted(product, quantity);
    }
  }
}
