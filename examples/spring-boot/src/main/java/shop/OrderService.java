package shop;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import io.capstan.observe.MicrometerListener;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * A web service that stores its orders in Capstan and publishes the client's metrics through
 * Spring.
 */
@SpringBootApplication
public class OrderService {
  public record Order(String customer, int euros) {}

  public static void main(String[] arguments) {
    SpringApplication.run(OrderService.class, arguments);
  }

  @Bean
  Capstan capstan(@Value("${capstan.seeds:127.0.0.1:7400}") String[] seeds, MeterRegistry meters) {
    return Capstan.builder().seeds(seeds).listener(new MicrometerListener(meters)).build();
  }

  @Bean
  Keyspace<String, Order> orders(Capstan capstan) {
    return capstan.keyspace("strong", Codec.utf8(), Codec.json(Order.class));
  }

  @RestController
  static class Orders {
    private final Keyspace<String, Order> orders;

    Orders(Keyspace<String, Order> orders) {
      this.orders = orders;
    }

    @PutMapping("/orders/{id}")
    void put(@PathVariable String id, @RequestBody Order order) {
      orders.put("order:" + id, order);
    }

    @GetMapping("/orders/{id}")
    ResponseEntity<Order> get(@PathVariable String id) {
      return ResponseEntity.of(orders.get("order:" + id));
    }
  }
}
