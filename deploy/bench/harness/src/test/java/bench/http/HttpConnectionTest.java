package bench.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import org.junit.jupiter.api.Test;

class HttpConnectionTest {
  private static final String FOUND = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\nETag: 1\r\n\r\n\nab";

  @Test
  void consecutiveResponsesAreSeparatedByTheirLengths() throws IOException {
    BufferedReader in = reader("HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n" + FOUND);

    assertEquals(new HttpConnection.Response(404, ""), HttpConnection.read(in));
    assertEquals(new HttpConnection.Response(200, "\nab"), HttpConnection.read(in));
  }

  @Test
  void anIncompleteResponseIsAFailure() {
    for (String text : List.of("", "HTTP/1.1 200 OK\r\n\r\n", FOUND.replace("ab", "a"))) {
      assertThrows(IOException.class, () -> HttpConnection.read(reader(text)), text);
    }
  }

  private static BufferedReader reader(String text) {
    return new BufferedReader(new StringReader(text));
  }
}
