package io.capstan.server.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A directory with a root and an intermediate CA, whose files are written by OpenSSL itself. */
public record CompanyCa(Path directory) {
  private static final Path FUNCTIONS =
      Path.of("src/test/resources/company-ca.sh").toAbsolutePath();

  /** Creates the CAs, or skips the test if OpenSSL 3 or later is not installed. */
  public static CompanyCa create(Path directory) {
    CompanyCa ca = new CompanyCa(directory);
    if (!ca.run("openssl version || true").matches("(?s)OpenSSL [3-9].*")) {
      System.out.println("[WARNING] certificate tests SKIPPED: they need OpenSSL 3");
      assumeTrue(false);
    }
    ca.run("create_ca Example");
    return ca;
  }

  /** Runs shell commands, which may call the functions of company-ca.sh, and returns the output. */
  public String run(String commands) {
    try {
      Process shell =
          new ProcessBuilder("bash", "-ec", ". \"$0\"; " + commands, FUNCTIONS.toString())
              .directory(directory.toFile())
              .redirectErrorStream(true)
              .start();
      shell.getOutputStream().close();
      String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
      assertEquals(0, shell.waitFor(), commands + "\n" + output);
      return output;
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  public Path file(String name) {
    return directory.resolve(name);
  }

  /** Returns the flags of a node whose key and chain are in live.pem, followed by {@code more}. */
  public List<String> flags(String... more) {
    return Stream.concat(
            Stream.of(
                "--tls-ca=" + file("root.crt"),
                "--tls-cert=" + file("live.pem"),
                "--tls-key=" + file("live.pem"),
                "--tls-crl=" + file("crl.pem")),
            Stream.of(more))
        .toList();
  }

  /** Asserts that a failure has a message of one line that contains the text. */
  public static void assertSays(String text, Throwable failure) {
    String message = String.valueOf(failure.getMessage());
    assertTrue(message.contains(text) && !message.contains("\n"), message);
  }
}
