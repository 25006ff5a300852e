package io.capstan.client.shell.data;

import picocli.CommandLine.Option;

/** The {@code --keep-expiry} option. */
final class KeepExpiryFlag {
  @Option(
      names = "--keep-expiry",
      description = "An existing row keeps its expiry; --ttl then applies only to a new row.")
  private boolean given;

  boolean given() {
    return given;
  }
}
