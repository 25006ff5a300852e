package io.capstan.client.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.StringReader;
import java.util.List;
import java.util.Map;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;
import org.xml.sax.InputSource;

final class BenchPageTest {
  @Test
  void thePageIsWellFormedAndEscapesNotes() throws Exception {
    var latencies = new LatencyRecorder();
    latencies.record(2_000_000);
    var result = new BenchResult(2, 3_000, Map.of("max", 2.0), Map.of());
    var timeline = List.of(new Interval(1, 1_000, 0, 1, 2, 2), new Interval(1, 2_000, 0, 1, 2, 2));
    String note = "<script>alert('&')</script>";

    String page =
        BenchPage.of(List.of(note), new Measurement(result, latencies, timeline, 0, true));

    Document parsed =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(new InputSource(new StringReader(page)));
    assertEquals(note, parsed.getElementsByTagName("p").item(0).getTextContent());
    assertEquals(
        "1,500 operations/s (3,000 in 2.0 s)\nlatency in ms:  max 2.00\n",
        parsed.getElementsByTagName("pre").item(0).getTextContent());
    assertEquals(6, parsed.getElementsByTagName("polyline").getLength());
    assertTrue(page.contains("points=\"70,110 770,10\""), page);
  }
}
