package shop;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.capstan.test.TestCluster;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** Simultaneous checkouts, whose stock and orders are spread over three shards. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CheckoutTest {
  @RegisterExtension static final TestCluster CLUSTER = TestCluster.start(1).reshard(3);

  private static ConfigurableApplicationContext shop;

  @BeforeAll
  static void openShop() {
    String seeds = "--capstan.seeds=" + CLUSTER.address("n1");
    shop = SpringApplication.run(Shop.class, "--server.port=0", seeds, "--capstan.deadline=60s");
  }

  @AfterAll
  static void closeShop() {
    shop.close();
  }

  @Test
  void twoHundredBuyersGetExactlyTheRopesInStock() {
    List<Browser> buyers = IntStream.range(0, 200).mapToObj(i -> logIn("buyer " + i)).toList();

    assertThat(buyAtOnce(buyers, "{\"rope\": 3}")).isEqualTo(Map.of(200, 66L, 409, 134L));

    assertThat(new Browser().get(shop, "/api/stock").json("data.rope")).isEqualTo(2);
    assertThat(buyers)
        .filteredOn(buyer -> buyer.get(shop, "/api/orders").json("data.length()").equals(1))
        .hasSize(66);
    assertThat(buy(buyers.get(0), "{\"rope\": 3}").body()).contains("Mooring rope: 2 left");
  }

  @Test
  void simultaneousOrdersDoNotExceedTheDailyLimit() {
    Browser ann = logIn("ann");
    for (int i = 0; i < Orders.ORDERS_PER_DAY_MAX - 3; i++) {
      buy(ann, "{\"shackle\": 1}").expect(200);
    }

    assertThat(buyAtOnce(Collections.nCopies(10, ann), "{\"shackle\": 1}"))
        .isEqualTo(Map.of(200, 3L, 429, 7L));
  }

  /** Runs first, because the list shows only the oldest open orders. */
  @Test
  @Order(1)
  void theWarehouseListsEachOpenOrderOnceAndTheOldestFirst() {
    Browser staff = logIn(Warehouse.LOGIN);
    List<Object> ids =
        Stream.of("zoe", "kim", "al")
            .map(c -> buy(logIn(c), "{\"compass\": 1}").json("id"))
            .toList();
    assertThat(staff.get(shop, "/api/warehouse?status=OPEN").json("data[*].id")).isEqualTo(ids);

    staff.post(shop, "/api/warehouse/shipments?customer=kim&id=" + ids.get(1)).expect(200);

    assertThat(staff.get(shop, "/api/warehouse?status=OPEN").json("data[*].customer"))
        .isEqualTo(List.of("zoe", "al"));
    assertThat(logIn("kim").get(shop, "/api/orders").json("data[*].status"))
        .isEqualTo(List.of("SHIPPED"));
    logIn("kim").get(shop, "/api/warehouse?status=OPEN").expect(403);
  }

  private static Browser logIn(String name) {
    Browser browser = new Browser();
    browser.put(shop, "/api/login", "{\"customer\": \"" + name + "\"}").expect(200);
    return browser;
  }

  private static Browser.Response buy(Browser buyer, String cart) {
    return buyer.put(shop, "/api/orders/" + UUID.randomUUID(), cart);
  }

  /** Returns how often each HTTP status occurred. */
  private static Map<Integer, Long> buyAtOnce(List<Browser> buyers, String cart) {
    Phaser start = new Phaser(buyers.size());
    List<CompletableFuture<Integer>> statuses =
        buyers.stream()
            .map(buyer ->
                CompletableFuture.supplyAsync(
                    () -> {
                      start.arriveAndAwaitAdvance();
                      return buy(buyer, cart).status();
                    },
                    task -> new Thread(task).start()))
            .toList();
    return statuses.stream().collect(groupingBy(CompletableFuture::join, counting()));
  }
}
