package io.capstan.client.shell.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.shell.output.ByteSizes;
import io.capstan.ring.RegionPair;
import io.capstan.v1.GetNodeStatusResponse;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class RegionStatusTest {
  @Test
  void eachDirectionHasItsWorstLagAndTheBytesThatEitherSideCounted() {
    var first = GetNodeStatusResponse.newBuilder().setRegion("eu");
    first
        .addRegionLinksBuilder()
        .setRegion("us")
        .setReachable(true)
        .setRoundTripMicros(70_400)
        .setStrongLagMillis(80)
        .setSentBytes(1024);
    var isolated = GetNodeStatusResponse.newBuilder().setRegion("eu");
    isolated.addRegionLinksBuilder().setRegion("us").setEventualLagMillis(9500);
    var other = GetNodeStatusResponse.newBuilder().setRegion("us");
    other.addRegionLinksBuilder().setRegion("eu").setReceivedBytes(2048);
    var out = new ByteArrayOutputStream();

    RegionStatus.print(
        RegionPair.of(List.of(other.build(), isolated.build(), first.build())),
        new PrintStream(out, true, UTF_8));

    assertEquals(
        List.of(
            "eu us 70 ms 80 ms 9 s " + ByteSizes.text(3072),
            "us eu unreachable 0 ms 0 ms " + ByteSizes.text(0)),
        out.toString(UTF_8).replaceAll(" +", " ").lines().skip(2).toList());
  }
}
