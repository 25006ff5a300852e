package io.capstan.client.shell.interactive;

import com.google.protobuf.ByteString;
import io.capstan.client.Level;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.data.KeyForm;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.KeyRange;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.ParseResult;

/**
 * An unsent request, as described by its command line.
 *
 * @param verb the command name
 * @param key the key as typed; empty for a scan
 * @param bytes the decoded key; empty for a scan
 * @param scanned the keys with the prefix of a scan
 * @param quorum the quorum as typed, or empty for the keyspace's default
 * @param node the preferred node, if any
 * @param region the caller's region, or an empty string
 */
record RequestDescription(
    String verb,
    String keyspace,
    String key,
    Optional<byte[]> bytes,
    KeyRange scanned,
    Level level,
    Optional<String> quorum,
    Optional<String> node,
    String region) {

  private static final List<String> STRONG_ONLY =
      List.of("cas", "incr", "getset", "getdel", "touch");
  private static final List<String> WITH_A_KEY =
      Stream.concat(Stream.of("put", "get", "del"), STRONG_ONLY.stream()).toList();
  private static final List<String> OF_COLLECTIONS = List.of("set", "map");
  private static final String SCAN = "scan";

  /**
   * Extracts the request from a parsed command line.
   *
   * @param shellNode the shell's preferred node
   * @throws CommandFailed if the command is neither a single-key request nor a scan
   */
  static RequestDescription of(
      ParseResult command, Optional<String> shellNode, String shellRegion) {
    String verb = command.commandSpec().name();
    boolean keyed = WITH_A_KEY.contains(verb);
    if (!keyed && !verb.equals(SCAN)) {
      throw CommandFailed.usage(
          OF_COLLECTIONS.contains(verb)
              ? "explain does not support sets and maps"
              : "'" + verb + "' does not read or write rows, so there is nothing to explain",
          "explain supports " + String.join(", ", WITH_A_KEY) + " and " + SCAN);
    }
    if (keyed && command.matchedPositionals().isEmpty()) {
      throw CommandFailed.usage("explain does not support range deletion", "name one key");
    }
    if (command.hasMatchedOption("--snapshot") || command.hasMatchedOption("--snapshot-lifetime")) {
      throw CommandFailed.usage(
          "explain does not support held snapshots",
          "they need the leader of every shard; see: explain scan --level strong");
    }
    String key = keyed ? command.matchedPositionalValue(0, "") : "";
    return new RequestDescription(
        verb,
        value(command, "--keyspace", "strong"),
        key,
        keyed ? Optional.of(bytes(command, key)) : Optional.empty(),
        KeyRanges.prefix(
            ByteString.copyFrom(bytes(command, command.matchedPositionalValue(0, "")))),
        value(command, "--level", Level.KEYSPACE_DEFAULT),
        Optional.ofNullable(command.matchedOptionValue("--quorum", (Object) null))
            .map(Object::toString),
        Optional.ofNullable(command.matchedOptionValue("--node", (String) null))
            .or(() -> shellNode),
        command.matchedOptionValue("--region", shellRegion));
  }

  /** Returns true if EVENTUAL keyspaces do not support the request. */
  boolean isStrongOnly() {
    return STRONG_ONLY.contains(verb);
  }

  boolean isWrite() {
    return !verb.equals("get") && !verb.equals(SCAN);
  }

  /** Returns the option's value, else the shell's default, else {@code fallback}. */
  private static <T> T value(ParseResult command, String option, T fallback) {
    T value = command.commandSpec().findOption(option).getValue();
    return value == null ? fallback : value;
  }

  private static byte[] bytes(ParseResult command, String key) {
    return KeyForm.bytes(
        key, command.hasMatchedOption("--key-hex"), command.hasMatchedOption("--key-base64"));
  }
}
