package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests conditions on values that have more than one encoding. */
@SharedNode
@Timeout(60)
class ValueConditionTest {
  private static final Cart EMPTY = new Cart(Set.of(), List.of());

  private static Capstan client;
  private static Keyspace<String, Cart> carts;

  record Cart(Set<String> tags, List<Integer> items) {}

  /** An entity whose {@code equals} compares only its identity. */
  record Account(int id, int balance) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Account account && account.id == id;
    }

    @Override
    public int hashCode() {
      return id;
    }
  }

  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    carts = client.keyspace("strong", Codec.utf8(), Codec.json(Cart.class));
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  @Test
  void anEqualValueMatchesHoweverItWasEncoded() {
    Cart expected = new Cart(new LinkedHashSet<>(List.of("b", "a", "c")), List.of(1, 2));
    List<Supplier<Conditional<Cart>>> writes =
        List.of(
            () -> carts.replaceValue("cart", carts.get("cart").orElseThrow(), EMPTY),
            () -> carts.replaceValue("cart", expected, EMPTY),
            () -> carts.deleteValue("cart", expected),
            () -> carts.batch().put("other", EMPTY).replaceValue("cart", expected, EMPTY).commit(),
            () -> carts.batch().deleteValue("cart", expected).commit());
    for (Supplier<Conditional<Cart>> write : writes) {
      client.keyspace("strong").put("cart", "{\"items\": [1, 2], \"tags\": [\"c\", \"b\", \"a\"]}");

      assertTrue(write.get().applied());
      assertEquals(EMPTY, carts.get("cart").orElse(EMPTY));
    }
  }

  @Test
  void aListInAnotherOrderDoesNotMatch() {
    Cart stored = new Cart(Set.of(), List.of(1, 2));
    Cart reordered = new Cart(Set.of(), List.of(2, 1));
    carts.put("list", stored);

    assertFalse(carts.replaceValue("list", reordered, EMPTY).applied());
    assertFalse(carts.batch().deleteValue("list", reordered).commit().applied());
    assertEquals(Optional.of(stored), carts.get("list"));
  }

  @Test
  void aFieldThatEqualsIgnoresMustStillMatch() {
    var accounts = client.keyspace("strong", Codec.utf8(), Codec.json(Account.class));
    accounts.put("account", new Account(1, 12));

    assertFalse(accounts.replaceValue("account", new Account(1, 21), new Account(1, 0)).applied());
  }

  @Test
  void aBatchFailsItsConditionOnAnUndecodableRow() {
    client.keyspace("strong").put("broken", "{");

    assertFalse(carts.batch().deleteValue("broken", EMPTY).commit().applied());
  }
}
