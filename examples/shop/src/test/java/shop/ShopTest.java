package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.capstan.Capstan;
import io.capstan.UnavailableException;
import io.capstan.test.TestCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import shop.Browser.Response;
import shop.Orders.Line;
import shop.Orders.Order;

/** Two instances of the shop, on a real cluster of three nodes that starts out empty. */
class ShopTest {
  @RegisterExtension static final TestCluster CLUSTER = TestCluster.start(3);

  private static String westNode;
  private static ConfigurableApplicationContext east;
  private static ConfigurableApplicationContext west;

  @BeforeAll
  static void openShops() {
    westNode = CLUSTER.followers("strong").get(0);
    east = open(CLUSTER.address(CLUSTER.leader("strong")));
    west = open(CLUSTER.address(westNode));
  }

  /** Starts an instance that connects only to this node, and so shares its side of a partition. */
  private static ConfigurableApplicationContext open(String seed) {
    return SpringApplication.run(
        Shop.class, "--server.port=0", "--capstan.seeds=" + seed, "--capstan.seeds-only=true");
  }

  @AfterAll
  static void closeShops() {
    east.close();
    west.close();
  }

  @Test
  void inAPartitionBrowsingAndCartsGoOnWhileTheIsolatedSideRefusesCheckouts() {
    Browser ann = logIn(west, "ann");
    String cart = "/api/carts/" + UUID.randomUUID();

    CLUSTER.cutOff(westNode);

    assertThat(ann.get(west, "/api/products").json("data.length()")).isEqualTo(6);
    ann.put(west, cart + "/anchor", "1").expect(200);
    ann.put(east, cart + "/compass", "2").expect(200);
    assertThat(ann.get(west, cart).json("data")).isEqualTo(Map.of("anchor", 1));

    buy(ann, west, "anchor").expect(503);
    assertThatThrownBy(() -> buyWithoutLogin(west, "anchor"))
        .isInstanceOf(UnavailableException.class);
    buy(ann, east, "compass").expect(200);

    CLUSTER.heal();

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          assertThat(ann.get(west, cart).json("data")).isEqualTo(Map.of("anchor", 1, "compass", 2));
          assertThat(ann.get(east, cart).json("data")).isEqualTo(Map.of("anchor", 1, "compass", 2));
          ann.get(west, "/api/login").expect(200);
        });
    assertThat(ann.get(west, "/api/orders").json("data..product.id")).isEqualTo(List.of("compass"));
    assertThat(ann.get(west, "/api/stock").json("data.anchor")).isEqualTo(12);
  }

  @Test
  void twoInstancesShareAThousandLoginsAndLogouts() {
    concurrently(
        1000,
        i -> {
          Browser browser = logIn(shop(i), "customer " + i);
          Browser replayed = browser.copy();
          assertThat(replayed.get(shop(i + 1), "/api/login").json("customer"))
              .isEqualTo("customer " + i);

          browser.delete(shop(i + 1), "/api/login").expect(200);
          return replayed.get(shop(i), "/api/login").expect(401);
        });
  }

  @Test
  void theLastThreeBellsAreSoldOnce() {
    List<Integer> statuses =
        concurrently(8, i -> buy(logIn(shop(i), "buyer " + i), shop(i), "bell").status());

    assertThat(statuses).containsExactlyInAnyOrder(200, 200, 200, 409, 409, 409, 409, 409);
    assertThat(new Browser().get(east, "/api/stock").json("data.bell")).isEqualTo(0);
  }

  @Test
  void customersSeeTheirLatestTwentyOrdersOnTheOtherInstanceAtOnce() {
    buy(logIn(east, "bobby"), east, "rope").expect(200);
    Browser bob = logIn(east, "bob");
    List<Object> placed = new ArrayList<>();
    for (int i = 0; i < 22; i++) {
      placed.add(0, buy(bob, shop(i), "rope").json("id"));

      Response history = bob.get(shop(i + 1), "/api/orders");
      assertThat(history.json("data[*].id")).isEqualTo(placed.stream().limit(20).toList());
      assertThat(history.json("receipts[0].level")).isEqualTo("SESSION");
    }
  }

  @Test
  void aRepeatedCheckoutOrdersOnceAndAnInvalidOneOrdersNothing() {
    Browser eve = logIn(east, "eve");
    String order = "/api/orders/" + UUID.randomUUID();
    new Browser().put(east, order, "{\"lantern\": 2}").expect(401);
    eve.put(east, order, "{\"lantern\": -2}").expect(400);
    eve.put(east, order, "{\"lantern\": 2, \"yacht\": 1}").expect(404);
    eve.put(east, order, "{\"lantern\": 2, \"anchor\": 99}").expect(409);

    Response first = eve.put(east, order, "{\"lantern\": 2}").expect(200);

    assertThat(eve.put(west, order, "{\"lantern\": 2}")).isEqualTo(first);
    assertThat(eve.get(west, "/api/stock").json("data.lantern")).isEqualTo(38);
  }

  @Test
  void liveOrdersResumeOnTheOtherInstanceAndNameNoCustomer() {
    String bookmark = Browser.live(east, "", "id:");
    buy(logIn(east, "zoe"), east, "shackle").expect(200);

    assertThat(Browser.live(west, bookmark, "data:{")).contains("Shackle").doesNotContain("zoe");
    assertThat(Browser.live(west, "not a bookmark", "id:")).isEmpty();
  }

  @Test
  void aShippedOrderMovesToTheOtherListOnTheOtherInstanceAtOnce() {
    Browser kim = logIn(east, "kim");
    Object id = buy(kim, east, "rope").json("id");
    Browser staff = logIn(west, Warehouse.LOGIN);
    String shipment = "/api/warehouse/shipments?customer=kim&id=";
    kim.post(east, shipment + id).expect(403);
    staff.post(east, shipment + UUID.randomUUID()).expect(404);

    await().untilAsserted(() -> staff.post(east, shipment + id).expect(200));

    Response shipped = staff.get(west, "/api/warehouse?status=SHIPPED");
    assertThat(shipped.json("data[*].id")).isEqualTo(List.of(id));
    assertThat(shipped.json("receipts[0].level")).isEqualTo("SESSION");
  }

  @Test
  void theActuatorReportsCapstansHealthAndRequests() {
    Browser operator = new Browser();
    assertThat(operator.get(east, "/actuator/health").json("components.capstan.status"))
        .isEqualTo("UP");
    operator
        .get(east, "/actuator/metrics/capstan.client.requests?tag=keyspace:shop-stock")
        .expect(200);
  }

  private static ApplicationContext shop(int number) {
    return number % 2 == 0 ? east : west;
  }

  private static Browser logIn(ApplicationContext shop, String name) {
    Browser browser = new Browser();
    browser.put(shop, "/api/login", "{\"customer\": \"" + name + "\"}").expect(200);
    return browser;
  }

  private static Response buy(Browser browser, ApplicationContext shop, String product) {
    return browser.put(shop, "/api/orders/" + UUID.randomUUID(), "{\"" + product + "\": 1}");
  }

  /** Runs only the transaction, as if the login had been checked just before the partition. */
  private static void buyWithoutLogin(ApplicationContext shop, String product) {
    Line line = new Line(shop.getBean(Catalog.class).get(product), 1);
    Order order = new Order(UUID.randomUUID(), "ann", Instant.now(), List.of(line), null);
    shop.getBean(Orders.class).place(order, shop.getBean(Capstan.class).newSession());
  }

  private static <T> List<T> concurrently(int count, IntFunction<T> task) {
    ExecutorService threads = Executors.newFixedThreadPool(8);
    try {
      List<CompletableFuture<T>> results =
          IntStream.range(0, count)
              .mapToObj(i -> CompletableFuture.supplyAsync(() -> task.apply(i), threads))
              .toList();
      return results.stream().map(CompletableFuture::join).toList();
    } finally {
      threads.shutdownNow();
    }
  }
}
