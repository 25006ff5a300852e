package shop;

import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import io.capstan.Quorum;
import java.time.Duration;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** The application and its keyspaces, which the starter creates if they are missing. */
@SpringBootApplication
public class Shop {
  /** The retention of the change feeds, which serve live orders and point-in-time restores. */
  private static final Duration FEED = Duration.ofHours(24);

  public static void main(String[] arguments) {
    Environment environment = SpringApplication.run(Shop.class, arguments).getEnvironment();
    LoggerFactory.getLogger(Shop.class)
        .info(
            "The shop is open at http://127.0.0.1:{}",
            environment.getProperty("local.server.port"));
  }

  /** A slightly old description is harmless, so any one replica may serve the catalog. */
  @Bean
  KeyspaceSpec catalogKeyspace() {
    return KeyspaceSpec.eventual("shop-catalog")
        .readQuorum(Quorum.ONE)
        .defaultLevel(Level.EVENTUAL);
  }

  /** Any one replica accepts changes to a cart, and concurrent changes are merged. */
  @Bean
  KeyspaceSpec cartsKeyspace() {
    return KeyspaceSpec.eventual("shop-carts")
        .siblings()
        .writeQuorum(Quorum.ONE)
        .readQuorum(Quorum.ONE)
        .defaultLevel(Level.EVENTUAL);
  }

  /** The last item must not be sold twice. */
  @Bean
  KeyspaceSpec stockKeyspace() {
    return KeyspaceSpec.strong("shop-stock").defaultLevel(Level.STRONG).feed(FEED);
  }

  /**
   * Customers must see their own orders, which any replica that has caught up can serve. The index
   * serves the {@link Warehouse}.
   */
  @Bean
  KeyspaceSpec ordersKeyspace() {
    return KeyspaceSpec.strong("shop-orders")
        .hashTags()
        .defaultLevel(Level.SESSION)
        .feed(FEED)
        .index("by-status", "/status", "/placed");
  }
}
