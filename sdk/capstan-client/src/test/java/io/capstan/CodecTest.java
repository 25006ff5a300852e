package io.capstan;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class CodecTest {
  record Order(String customer, int euros) {}

  @Test
  void theUtf8CodecRoundTripsAndRejectsMalformedText() {
    byte[] bytes = "größe 🚲".getBytes(StandardCharsets.UTF_8);
    assertArrayEquals(bytes, Codec.utf8().encode("größe 🚲"));
    assertEquals("größe 🚲", Codec.utf8().decode(bytes));
    assertThrows(
        IllegalArgumentException.class, () -> Codec.utf8().decode(new byte[] {'M', (byte) 0xfc}));
    assertThrows(IllegalArgumentException.class, () -> Codec.utf8().encode("\ud83d"));
  }

  @Test
  void numbersAreDecimalText() {
    assertArrayEquals(new byte[] {'-', '4', '2'}, Codec.number().encode(-42L));
    assertEquals(42L, Codec.number().decode(new byte[] {'4', '2'}));
    assertThrows(IllegalArgumentException.class, () -> Codec.number().decode(new byte[] {'x'}));
  }

  @Test
  void theJsonCodecIgnoresUnknownFields() {
    Codec<Order> codec = Codec.json(Order.class);
    Order order = new Order("ann", 5);
    assertEquals(order, codec.decode(codec.encode(order)));
    byte[] newer =
        "{\"customer\":\"ann\",\"euros\":5,\"paid\":true}".getBytes(StandardCharsets.UTF_8);
    assertEquals(order, codec.decode(newer));
  }
}
