package io.capstan.backup.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class S3SettingsTest {
  private static final Map<String, String> ENVIRONMENT =
      Map.of(
          "AWS_ENDPOINT_URL",
          "http://127.0.0.1:1",
          "AWS_ENDPOINT_URL_S3",
          "http://127.0.0.1:2",
          "AWS_DEFAULT_REGION",
          "eu-west-1");

  @Test
  void flagsOverrideTheEnvironment() {
    S3Settings defaults = S3Settings.of(null, null, ENVIRONMENT);
    S3Settings flags = S3Settings.of("http://127.0.0.1:3", "auto", ENVIRONMENT);

    assertEquals("http://127.0.0.1:2", defaults.service());
    assertEquals("eu-west-1", defaults.region().id());
    assertEquals("http://127.0.0.1:3", flags.service());
    assertEquals("auto", flags.region().id());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "localhost:9000",
        "s3://localhost",
        "http://",
        "http://localhost:99999",
        "http://key:SECRET@localhost"
      })
  void anInvalidEndpointIsNotIgnored(String endpoint) {
    CommandFailed failure =
        assertThrows(CommandFailed.class, () -> S3Settings.of(endpoint, null, ENVIRONMENT));

    assertEquals(Exit.USAGE, failure.exit());
    assertFalse(failure.toString().contains("SECRET"));
  }
}
