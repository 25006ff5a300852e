package io.capstan.server.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.coordinator.admission.RequestRates;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.RequestContext;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Packs under rate limits, whose clock stands still unless a test moves it. */
@Timeout(120)
class PackedRatesTest {
  private static final OperationHeader HEADER =
      OperationHeader.newBuilder().setKeyspace("eventual").build();
  private static final List<ByteString> KEYS =
      IntStream.range(0, 30).mapToObj(i -> ByteString.copyFromUtf8("k" + i)).toList();

  private long nanos;
  private OneNode node = new OneNode(new RequestRates(0, Map.of("eventual", 100), () -> nanos));

  @Test
  void packsAreServedWholeUntilTheLimitIsNear() {
    assertEquals(List.of(30, 30, 30, 0), List.of(puts(), gets(KEYS), puts(), gets(KEYS)));
    assertEquals(10, singles(KEYS.get(0)));
    assertEquals(0, puts());
    nanos += Duration.ofMillis(300).toNanos();
    assertEquals(30, gets(KEYS));
    assertEquals(0, singles(KEYS.get(0)));
  }

  @Test
  void packsStayWholeBelowTheLimitsOfTheirKeyspace() {
    node = new OneNode(new RequestRates(0, Map.of(), () -> nanos));
    MetadataCommand.Builder alter = MetadataCommand.newBuilder();
    alter.getAlterKeyspaceBuilder().setName("eventual").setMaxBytes(1000).setMaxRate(100);
    node.change(alter.build());
    assertEquals(List.of(30, 30, 30, 0), List.of(puts(), gets(KEYS), puts(), gets(KEYS)));
    assertEquals(10, singles(KEYS.get(0)));

    alter.getAlterKeyspaceBuilder().setMaxRate(0);
    node.change(alter.build());
    var full = node.metadata.toBuilder();
    full.getKeyspacesBuilder(1).setOverLimit(true);
    node.metadata = full.build();
    assertEquals(List.of(0, 30), List.of(puts(), gets(KEYS)));
  }

  @Test
  void aDeferredOperationIsNotChargedTwice() {
    OperationHeader unpackable = HEADER.toBuilder().setIdempotencyKey("key").build();
    assertEquals(0, gets(unpackable, KEYS));
    assertEquals(100, singles(KEYS.get(0)));
  }

  @Test
  void aHotKeyIsLimitedWithinPacks() {
    RequestRates rates = new RequestRates(50, Map.of("eventual", 200), () -> nanos);
    node = new OneNode(rates);
    ByteString hot = ByteString.copyFromUtf8("hot");
    for (int i = 0; i < 70_000; i++, nanos += 100_000) {
      rates.count("eventual", hot);
    }
    List<ByteString> pack = Collections.nCopies(20, hot);
    assertEquals(List.of(20, 20, 0, 30), List.of(gets(pack), gets(pack), gets(pack), gets(KEYS)));
    assertEquals(10, singles(hot));
    assertEquals(200 - 50 - 30, singles(KEYS.get(0)));
  }

  private int gets(List<ByteString> keys) {
    return gets(HEADER, keys);
  }

  /** Returns the number of gets that were served within their pack. */
  private int gets(OperationHeader header, List<ByteString> keys) {
    PackedGets pack = PackedGets.newBuilder().addAllKeys(keys).build();
    return (int)
        node.coordinator.getAll(request(header, get(keys.get(0))), pack, System.nanoTime()).stream()
            .flatMap(subpack -> subpack.start().toCompletableFuture().join().results().stream())
            .filter(Objects::nonNull)
            .count();
  }

  /** Returns the number of puts that were served within their pack. */
  private int puts() {
    ByteString stamp =
        ByteString.copyFrom(
            new Stamp(HybridTime.ofMillis(OneNode.START_MILLIS), 1, 2, 3).toBytes());
    PackedPuts.Builder pack = PackedPuts.newBuilder().addAllKeys(KEYS).addAllValues(KEYS);
    KEYS.forEach(key -> pack.addStamps(stamp));
    Operation.Builder put = Operation.newBuilder();
    put.getPutBuilder().setKey(KEYS.get(0)).setValue(KEYS.get(0));
    OperationRequest first = request(HEADER.toBuilder().setStamp(stamp).build(), put.build());
    return node.coordinator.putAll(first, pack.build(), System.nanoTime()).stream()
        .filter(subpack ->
            subpack.start().toCompletableFuture().join() instanceof PackedPutsResponse.Answered)
        .mapToInt(subpack -> subpack.positions().size())
        .sum();
  }

  /** Returns the number of single gets that are served before the first refusal. */
  private int singles(ByteString key) {
    int served = 0;
    while (served < 1000 && !node.execute(HEADER.toBuilder(), get(key)).outcome().hasError()) {
      served++;
    }
    return served;
  }

  private static Operation get(ByteString key) {
    Operation.Builder get = Operation.newBuilder();
    get.getGetBuilder().setKey(key);
    return get.build();
  }

  private static OperationRequest request(OperationHeader header, Operation first) {
    return new OperationRequest(
        RequestContext.getDefaultInstance(), header, first, "", Long.MAX_VALUE);
  }
}
