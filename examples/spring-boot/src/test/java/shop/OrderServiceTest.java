package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.MeterRegistry;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.client.TestRestTemplate;

/** Tests the service through its HTTP API. */
@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT)
class OrderServiceTest {
  @Autowired private TestRestTemplate http;
  @Autowired private MeterRegistry meters;

  @Test
  void anOrderIsStoredAndReadBackOverHttp() {
    OrderService.Order order = new OrderService.Order("ann", 5);
    http.put("/orders/1042", order);
    assertEquals(order, http.getForObject("/orders/1042", OrderService.Order.class));
    assertEquals(404, http.getForEntity("/orders/none", String.class).getStatusCode().value());
    assertEquals(
        1,
        meters.get("capstan.client.requests").tags("verb", "put", "outcome", "OK").timer().count());
  }
}
