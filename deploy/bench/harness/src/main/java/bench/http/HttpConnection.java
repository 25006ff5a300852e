package bench.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;

/**
 * A keep-alive HTTP/1.1 connection for responses with a {@code Content-Length}. It is minimal
 * because the client shares its cores with the servers. Not thread-safe.
 */
final class HttpConnection implements Closeable {
  private static final int TIMEOUT_MILLIS = 30_000;
  private static final String LENGTH = "content-length:";

  /** A response, with one character for each byte of its body. */
  record Response(int status, String body) {}

  private final Socket socket;
  private final String host;
  private final BufferedReader in;
  private final OutputStream out;

  HttpConnection(URI server) throws IOException {
    host = server.getAuthority();
    socket = new Socket(server.getHost(), server.getPort());
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
    out = new BufferedOutputStream(socket.getOutputStream());
  }

  Response exchange(String method, String target, byte[] body) throws IOException {
    String head = method + " " + target + " HTTP/1.1\r\nhost: " + host + "\r\n";
    out.write((head + LENGTH + " " + body.length + "\r\n\r\n").getBytes(ISO_8859_1));
    out.write(body);
    out.flush();
    return read(in);
  }

  static Response read(BufferedReader in) throws IOException {
    int status = Integer.parseInt(line(in).split(" ", 3)[1]);
    char[] body = new char[contentLength(in)];
    for (int filled = 0; filled < body.length; ) {
      int count = in.read(body, filled, body.length - filled);
      if (count < 0) {
        throw new EOFException("the response is incomplete");
      }
      filled += count;
    }
    return new Response(status, new String(body));
  }

  private static int contentLength(BufferedReader in) throws IOException {
    int length = -1;
    for (String header = line(in); !header.isEmpty(); header = line(in)) {
      if (header.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
        length = Integer.parseInt(header.substring(LENGTH.length()).strip());
      }
    }
    if (length < 0) {
      throw new IOException("the response has no Content-Length");
    }
    return length;
  }

  private static String line(BufferedReader in) throws IOException {
    String line = in.readLine();
    if (line == null) {
      throw new EOFException("the server closed the connection");
    }
    return line;
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
