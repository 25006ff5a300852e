package io.capstan.ycsb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.Codec;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import site.ycsb.DBException;

final class CapstanDbTest {
  @Test
  void keysAreWrittenAsUtf8ButAnyStoredKeyIsDecoded() {
    assertArrayEquals(Codec.utf8().encode("usér"), CapstanDb.KEYS.encode("usér"));
    assertEquals("a\uFFFD", CapstanDb.KEYS.decode(new byte[] {'a', (byte) 0xFF}));
  }

  @Test
  void aMisspelledPropertyIsRefused() {
    CapstanDb db = with("capstan.levle", "eventual");

    String message = assertThrows(DBException.class, db::init).getMessage();

    assertTrue(message.contains("capstan.levle") && message.contains("capstan.level"), message);
  }

  @Test
  void aLevelMayBeWrittenInCapitals() {
    CapstanDb db = with("capstan.level", "STRONG");

    assertDoesNotThrow(db::init);
    db.cleanup();
  }

  private static CapstanDb with(String property, String value) {
    Properties properties = new Properties();
    properties.setProperty("capstan.seeds", "127.0.0.1:1");
    properties.setProperty(property, value);
    CapstanDb db = new CapstanDb();
    db.setProperties(properties);
    return db;
  }
}
