package io.capstan.server.coordinator.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Get;
import io.capstan.v1.HotKey;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

// Each of 260,000 refusals records its stack, which is much shorter on a separate thread.
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class RequestRatesTest {
  private static final int PER_SECOND = 10_000;

  private long nanos = -7;

  @Test
  void aHotKeyIsFoundAmongManyAndForgottenWhenItCoolsDown() {
    RequestRates rates = new RequestRates(0, Map.of(), () -> nanos);
    assertEquals(5 * PER_SECOND, served(rates, "k", 5, i -> i % 16 == 0 ? "hot" : "key" + i));
    List<HotKey> hottest = rates.hottest();
    assertEquals(
        List.of("hot"), hottest.stream().map(each -> each.getKey().toStringUtf8()).toList());
    assertEquals(PER_SECOND / 16.0, (double) rates.highestKeyRate(), 100);
    nanos += HotKeys.WINDOW_NANOS;
    assertEquals(List.of(), rates.hottest());
  }

  @Test
  void aHotKeyIsHeldToItsLimitAndOthersAreServed() {
    RequestRates rates = new RequestRates(100, Map.of(), () -> nanos);
    var unused = served(rates, "k", 7, i -> "hot");
    assertEquals(10 * 100, served(rates, "k", 10, i -> "hot"), 2);
    assertEquals(PER_SECOND, served(rates, "other", 1, i -> "hot"));
    assertEquals(
        PER_SECOND / 2.0 + 100, served(rates, "k", 1, i -> i % 2 == 0 ? "hot" : "key" + i), 101);
  }

  @Test
  void aKeyspaceGetsItsQuotaAndOneSecondsBurst() {
    RequestRates rates = new RequestRates(0, Map.of("k", 500), () -> nanos);
    int served = served(rates, "k", 10, i -> "key" + i);
    assertEquals(11 * 500, served, 2);
    assertEquals(10 * PER_SECOND - served, rates.refused());
    assertEquals(PER_SECOND, served(rates, "other", 1, i -> "key" + i));
  }

  @Test
  void aKeyspacesOptionAppliesAtOnceAndTheLowerLimitWins() {
    RequestRates rates = new RequestRates(0, Map.of("k", 500), () -> nanos);
    assertEquals(3 * 200, served(rates, limited("k", 200), 2, i -> "key" + i), 2);
    assertEquals(3 * 50, served(rates, limited("k", 50), 2, i -> "key" + i), 2);
    assertEquals(3 * 500, served(rates, limited("k", 800), 2, i -> "key" + i), 2);
    assertEquals(3 * 800, served(rates, limited("other", 800), 2, i -> "key" + i), 2);
    assertEquals(PER_SECOND, served(rates, limited("other", 0), 1, i -> "key" + i));
  }

  private int served(
      RequestRates rates, String keyspace, int seconds, Function<Integer, String> keys) {
    return served(rates, limited(keyspace, 0), seconds, keys);
  }

  private static Keyspace limited(String name, int maxRate) {
    Keyspace.Builder keyspace = Keyspace.newBuilder().setName(name);
    keyspace.getOptionsBuilder().setMaxRate(maxRate);
    return keyspace.build();
  }

  private int served(
      RequestRates rates, Keyspace keyspace, int seconds, Function<Integer, String> keys) {
    int served = 0;
    for (int i = 0; i < seconds * PER_SECOND; i++, nanos += 1_000_000_000 / PER_SECOND) {
      Get get = Get.newBuilder().setKey(ByteString.copyFromUtf8(keys.apply(i))).build();
      try {
        rates.admit(keyspace, Operation.newBuilder().setGet(get).build());
        served++;
      } catch (CapstanException refusal) {
        assertEquals(Failure.OVERLOADED, refusal.failure());
      }
    }
    return served;
  }
}
