package io.capstan.client.shell;

import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.local.ClusterDirectory;
import io.capstan.client.shell.output.UserPaths;
import io.capstan.util.SettingText;
import io.capstan.util.Spelling;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * The check for {@code KV_} variables that kv does not read, although their names suggest it.
 *
 * <p>Scripts may use such names for themselves, as in {@code --server "$KV_SERVER"}. A command is
 * therefore refused only if it is about to use a default that differs from the variable.
 */
record StrayVariables(Terminal terminal, ParseResult command) {
  private static final String PREFIX = "KV_";

  /** The variables that configure a connection, without the prefix. */
  private static final Set<String> READ =
      Set.of(
          "HOME",
          "REGION",
          "TLS_CA",
          "TLS_CERT",
          "TLS_KEY",
          "TLS_KEY_PASSWORD_FILE",
          "TLS_CRL",
          "TOKEN",
          "TOKEN_FILE");

  /** The names that users expect to select a cluster or keyspace, without the prefix. */
  private static final Set<String> GUESSED =
      Set.of("SERVER", "SEEDS", "HOST", "ADDRESS", "DIR", "KEYSPACE");

  /** Prints warnings, and throws {@link CommandFailed} if the command would miss its target. */
  void check() {
    if (terminal.shared().isPresent()) {
      return; // the shell itself was checked
    }
    if ("".equals(terminal.environment().get("KV_HOME")) && usesDefaultCluster("--dir")) {
      terminal.warn("KV_HOME is empty, so the default cluster is used");
    }
    new TreeMap<>(terminal.environment())
        .forEach((name, value) -> {
          if (name.startsWith(PREFIX) && !value.isBlank()) {
            meaningOf(name.substring(PREFIX.length()))
                .ifPresent(meant -> check(name, SettingText.ofVariable(value).value(), meant));
          }
        });
  }

  private static Optional<String> meaningOf(String name) {
    if (READ.contains(name)) {
      return Optional.empty();
    }
    return Spelling.nearest(name, Stream.concat(READ.stream(), GUESSED.stream()).toList())
        // Short names are too easily near each other: KV_PORT is no misspelled KV_HOST.
        .filter(near -> !near.equals("HOST") || name.startsWith(near))
        .or(() -> READ.stream().filter(each -> name.equals(each + "_FILE")).findAny());
  }

  private void check(String name, String value, String meant) {
    switch (meant) {
      case "SERVER", "SEEDS", "HOST", "ADDRESS" -> checkServer(name, value, meant);
      case "HOME", "DIR" -> checkDirectory(name, value);
      case "KEYSPACE" -> checkKeyspace(name, value);
      default -> {
        if (command.commandSpec().findOption("--server") != null
            && !terminal.environment().containsKey(PREFIX + meant)
            && !command.hasMatchedOption("--" + meant.toLowerCase(Locale.ROOT).replace('_', '-'))) {
          terminal.warn("kv does not read %s; did you mean KV_%s?".formatted(name, meant));
        }
      }
    }
  }

  private void checkServer(String name, String value, String meant) {
    if (!usesDefaultCluster("--server")) {
      return;
    }
    List<String> local = ClusterDirectory.choose(null, terminal).seeds(null);
    List<String> used = local.isEmpty() ? List.of(ConnectionFlags.DEFAULT_SERVER) : local;
    if (used.stream().anyMatch(address -> mentions(value, address))) {
      return;
    }
    // A name such as KV_HOST or KV_SEED may belong to another program.
    if (meant.equals("SERVER") || (meant.equals("SEEDS") && value.contains(":"))) {
      refuse(name, "the cluster at " + used.get(0), "add --server \"$%s\"".formatted(name));
    }
    terminal.warn("kv does not read %s, and uses %s; see --server".formatted(name, used.get(0)));
  }

  /** Returns true if a list of hosts, addresses or URLs includes the address or its host. */
  private static boolean mentions(String list, String address) {
    String host = address.substring(0, address.lastIndexOf(':'));
    return Stream.of(list.replace("localhost", "127.0.0.1").split("[,/\\s]", -1))
        .anyMatch(each -> each.equals(address) || each.equals(host));
  }

  private void checkDirectory(String name, String value) {
    if (usesDefaultCluster("--dir")) {
      var named = new ClusterDirectory(UserPaths.parseVariable(value, terminal.environment()));
      ClusterDirectory used = ClusterDirectory.choose(null, terminal);
      if (named.exists() && !named.equals(used)) {
        refuse(name, "the default cluster", "set KV_HOME instead");
      }
    }
  }

  private void checkKeyspace(String name, String value) {
    if (isOmitted("--keyspace")) {
      OptionSpec option = command.commandSpec().findOption("--keyspace");
      Object used = option.getValue();
      if (used instanceof String keyspace && !keyspace.equals(value)) {
        refuse(name, "the keyspace " + keyspace, "add --keyspace \"$%s\"".formatted(name));
      }
    }
  }

  /** Returns true if the command has the option, and nothing that kv reads selects a cluster. */
  private boolean usesDefaultCluster(String option) {
    return isOmitted(option)
        && !command.hasMatchedOption("--server")
        && !command.hasMatchedOption("--dir")
        && !ClusterDirectory.isNamed(null, terminal);
  }

  private boolean isOmitted(String option) {
    return command.commandSpec().findOption(option) != null && !command.hasMatchedOption(option);
  }

  private static void refuse(String name, String used, String remedy) {
    throw CommandFailed.usage(
        "kv does not read %s, and would use %s; nothing was done".formatted(name, used),
        remedy + ", or unset " + name);
  }
}
