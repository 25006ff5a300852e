package io.capstan.error;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Keeps {@code docs/reference/errors.md} in sync with {@link Failure}. */
class ErrorsPageTest {
  private static final String HEAD =
      """
      # Errors

      These are all the errors with which a request can fail. The page is generated from
      `io.capstan.error.Failure`; to change it, change the table there.

      - *Took effect*: **never** is a definite failure: this attempt did not take effect and never
        will. **maybe** is an indefinite one: the attempt may have taken effect, or still may. Then
        only a retry with the same request ID is safe.
      - *Retry*: whether the same request may be sent again with the same ID, to this node or
        another.
      - *Exit*: the exit code of the `kv` command: 2 usage, 3 refused, 4 unknown outcome, 5
        unavailable.

      Over gRPC, the complete error is in the trailer `capstan-error-bin`. The gRPC status is only
      for generic tools; clients should check the error number.

      | Number | Name | Took effect | Retry | gRPC status | Exit | Meaning |
      | ---: | --- | --- | --- | --- | ---: | --- |
      """;

  @Test
  void thePageMatchesTheFailureEnum() throws IOException {
    Path page = repositoryRoot().resolve("docs/reference").resolve("errors.md");
    if (Boolean.getBoolean("capstan.regenerate")) {
      Files.createDirectories(page.getParent());
      Files.writeString(page, generated());
    }
    String written = Files.exists(page) ? Files.readString(page) : "";
    assertEquals(
        generated(),
        written,
        "docs/reference/errors.md differs from Failure; run: ./mvnw -pl kv-proto test"
            + " -Dtest=ErrorsPageTest -Dcapstan.regenerate=true");
  }

  private static String generated() {
    StringBuilder page = new StringBuilder(HEAD);
    for (Failure failure : Failure.values()) {
      page.append(
          String.format(
              "| %d | `%s` | %s | %s | `%s` | %d | %s |\n",
              failure.number(),
              failure.name(),
              failure.definite() ? "never" : "maybe",
              failure.retryable() ? "yes" : "no",
              failure.grpcCode(),
              failure.exitCode(),
              failure.meaning()));
    }
    return page.toString();
  }

  private static Path repositoryRoot() {
    Path directory = Path.of("").toAbsolutePath();
    while (!Files.exists(directory.resolve("mvnw"))) {
      Path parent = directory.getParent();
      if (parent == null) {
        throw new IllegalStateException("no directory above the working directory holds mvnw");
      }
      directory = parent;
    }
    return directory;
  }
}
