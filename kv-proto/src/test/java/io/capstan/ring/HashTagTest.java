package io.capstan.ring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which part of a key is hashed for placement. */
class HashTagTest {
  @ParameterizedTest
  @CsvSource({
    "{user42}:cart, user42",
    "orders:{user42}, user42",
    "{a}{b}, a",
    "{{a}}, {a",
    "{}:cart, {}:cart",
    "{user42, {user42",
    "user}42{, user}42{",
    "user42, user42"
  })
  void theFirstTagCountsAndAnEmptyOneDoesNot(String key, String hashed) {
    byte[] part = HashTag.of(key.getBytes(StandardCharsets.UTF_8));
    assertEquals(hashed, new String(part, StandardCharsets.UTF_8));
  }
}
