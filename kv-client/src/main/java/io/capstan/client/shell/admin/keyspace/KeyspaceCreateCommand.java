package io.capstan.client.shell.admin.keyspace;

import static io.capstan.protocol.KeyspaceOption.HASH_TAGS;
import static io.capstan.protocol.KeyspaceOption.HISTORY;
import static io.capstan.protocol.KeyspaceOption.LINEARIZABLE_REGISTER;
import static io.capstan.protocol.KeyspaceOption.PINNED;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.protocol.KeyspaceComparison;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionValues;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv keyspace create} command. */
@Command(
    name = "create",
    description = "Creates a keyspace.",
    footer = {
      "%nExamples:",
      "  kv keyspace create orders",
      "  kv keyspace create payments --feed 24h",
      "  kv keyspace create logins --default-level strong --if-not-exists",
      "  kv keyspace create carts --hash-tags",
      "  kv keyspace create posts --mode eventual --hash-tags",
      "  kv keyspace create ledger --pinned",
      "  kv keyspace create config --history 10m",
      "  kv keyspace create hits --mode eventual --write-quorum one --default-level eventual",
      "  kv keyspace create flags --mode eventual --linearizable-register --default-level strong",
      "  kv keyspace create carts --mode eventual --siblings"
    })
final class KeyspaceCreateCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(
      paramLabel = "NAME",
      description = "Lower-case letters, digits, - and _; a letter first.")
  private String name = "";

  @Option(
      names = "--if-not-exists",
      description =
          "Succeeds if the keyspace exists with the same permanent properties and the given"
              + " options, or a longer feed. Otherwise names the differences.")
  private boolean ifNotExists;

  private final Terminal terminal;
  private final KeyspaceFlags options = new KeyspaceFlags(List.of(KeyspaceOption.values()));

  private KeyspaceCreateCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  static CommandLine parser(Terminal terminal) {
    var command = new KeyspaceCreateCommand(terminal);
    return command.options.addedTo(command);
  }

  /** Checks the options of the second request now, so that a mistake creates no keyspace. */
  private static void checkSecondStep(KeyspaceDefinition definition) {
    for (KeyspaceOption option : KeyspaceOption.where(KeyspaceOption::isSetAfterCreation)) {
      boolean isJournal = option == KeyspaceOption.CONFLICT_JOURNAL;
      String flag = "--" + option.flag();
      long value = OptionValues.get(option, definition.options());
      CommandFailed.requireRange(
          flag,
          value,
          0,
          option.max(),
          "0 disables the " + (isJournal ? "journal" : option.noun()));
      if (value != 0 && !option.appliesTo(definition.permanent().getMode())) {
        throw CommandFailed.usage(
            option.modeRule(flag) + (isJournal ? "; STRONG ones have no conflicts" : ""),
            "give --mode %s, or leave it out"
                .formatted(option.appliesTo(Mode.MODE_STRONG) ? "strong" : "eventual"));
      }
    }
  }

  /** Explains the invalid combinations of options. The cluster would refuse them too. */
  private static void checkCombination(KeyspaceDefinition definition) {
    CreateKeyspaceRequest request = definition.permanent();
    boolean strong = request.getMode() == Mode.MODE_STRONG;
    boolean linearizableRegister = request.getLinearizableRegister();
    boolean siblings = request.getSiblings();
    if (request.getPinned() && !strong) {
      throw CommandFailed.usage(
          "--pinned keeps rows in their shards, which EVENTUAL keyspaces do not have",
          "leave it out, or give --mode strong");
    }
    checkSecondStep(definition);
    if (linearizableRegister && siblings) {
      throw CommandFailed.usage(
          "--linearizable-register and --siblings are mutually exclusive", "choose one of the two");
    }
    if (request.hasHistory() && (!strong || linearizableRegister || siblings)) {
      throw CommandFailed.usage(
          "--history requires ordered writes, which EVENTUAL keyspaces do not have",
          "leave it out, or give --mode strong");
    }
    if (linearizableRegister && strong) {
      throw CommandFailed.usage(
          "--linearizable-register is for EVENTUAL keyspaces; the rows of STRONG ones are"
              + " linearizable",
          "give --mode eventual, or leave it out");
    }
    if (siblings && strong) {
      throw CommandFailed.usage(
          "--siblings is for EVENTUAL keyspaces; STRONG keyspaces have no concurrent writes",
          "give --mode eventual, or leave it out");
    }
  }

  @Override
  public Integer call() {
    KeyspaceDefinition definition = options.definition(name);
    checkCombination(definition);
    Keyspace keyspace = ifNotExists ? ensure(definition) : create(definition);
    KeyspaceText.print(terminal, flags.json(), List.of(keyspace));
    return Exit.OK.code();
  }

  private Keyspace ensure(KeyspaceDefinition definition) {
    return flags
        .ask(
            terminal,
            client ->
                client.admin().ensureKeyspaces(List.of(definition), client.admin().deadline()))
        .get(0);
  }

  private Keyspace create(KeyspaceDefinition definition) {
    Keyspace created =
        flags.ask(terminal, client -> client.admin().createKeyspace(definition.creation()));
    requirePermanentOptions(definition, created);
    AlterKeyspaceRequest.Builder rest =
        KeyspaceComparison.missingAfterCreation(definition, created);
    return OptionValues.setIn(rest).isEmpty() ? created : complete(rest.setName(name).build());
  }

  /** Throws if a node ignored an option. {@code Admin} has already checked the pin. */
  private void requirePermanentOptions(KeyspaceDefinition definition, Keyspace created) {
    for (KeyspaceOption option :
        KeyspaceOption.startingWith(HISTORY, HASH_TAGS, LINEARIZABLE_REGISTER)) {
      if (option.feature() != null
          && option != PINNED
          && OptionValues.isSet(option, definition.permanent())
          && !OptionValues.isSet(option, created)) {
        throw CommandFailed.unavailable(
            "keyspace '%s' was created without %s: a node runs an earlier release"
                .formatted(name, option.noun()),
            "upgrade all nodes, drop the keyspace, and create it again");
      }
    }
  }

  private Keyspace complete(AlterKeyspaceRequest rest) {
    Keyspace changed;
    try {
      changed = flags.ask(terminal, client -> client.admin().alterKeyspace(rest));
    } catch (RuntimeException e) {
      terminal.warn(
          "keyspace '%s' was created, but its %s may not be enabled; see: kv keyspace describe %s"
              .formatted(name, OptionValues.nouns(OptionValues.setIn(rest)), name));
      throw e;
    }
    KeyspaceAlterCommand.requireApplied(rest, changed);
    return changed;
  }
}
