package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Retention;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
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
      "  kv keyspace create carts --hash-tags",
      "  kv keyspace create ledger --pinned",
      "  kv keyspace create config --history 10m",
      "  kv keyspace create hits --mode eventual --write-quorum one --default-level eventual",
      "  kv keyspace create flags --mode eventual --linearizable-register --default-level strong",
      "  kv keyspace create carts --mode eventual --siblings"
    })
final class KeyspaceCreateCommand implements Callable<Integer> {
  @Mixin private AdminFlags flags = new AdminFlags();

  @Mixin private KeyspaceFlags options = new KeyspaceFlags();

  @Parameters(
      paramLabel = "NAME",
      description = "Lower-case letters, digits, - and _; a letter first.")
  private String name = "";

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      defaultValue = "strong",
      description = "Replication mode, permanent: ${COMPLETION-CANDIDATES}.")
  private Replication mode = Replication.strong;

  @Option(
      names = "--hash-tags",
      description =
          "STRONG, permanent: keys with the same {tag} are stored in one shard, which makes"
              + " their batches and transactions faster.")
  private boolean hashTags;

  @Option(
      names = "--pinned",
      description =
          "STRONG, permanent: the rows stay in the initial shards when those are split."
              + " Implied by --history.")
  private boolean pinned;

  @Option(
      names = "--linearizable-register",
      description =
          "EVENTUAL, permanent: puts, deletes and gets at level strong are linearizable per key,"
              + " without a leader. Writes need two round trips and a majority.")
  private boolean linearizableRegister;

  @Option(
      names = "--siblings",
      description =
          "EVENTUAL, permanent: a put replaces the values its writer has seen and keeps concurrent"
              + " writes as siblings. Also enables CRDT sets, maps and counters.")
  private boolean siblings;

  @Option(
      names = "--history",
      paramLabel = "TIME|N|all",
      converter = RetentionText.class,
      description =
          "STRONG, permanent: retains changes for a duration, for N revisions, or forever. Enables"
              + " watches, leases and transactions.")
  private @Nullable Retention history;

  private final Terminal terminal;

  /** Replication modes, spelled as on the command line. */
  private enum Replication {
    strong(Mode.MODE_STRONG),
    eventual(Mode.MODE_EVENTUAL);

    private final Mode proto;

    Replication(Mode proto) {
      this.proto = proto;
    }
  }

  KeyspaceCreateCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  private void checkCombination() {
    if (pinned && mode != Replication.strong) {
      throw CommandFailed.usage(
          "--pinned keeps rows in their shards, which EVENTUAL keyspaces do not have",
          "leave it out, or give --mode strong");
    }
    if (hashTags && mode != Replication.strong) {
      throw CommandFailed.usage(
          "--hash-tags colocates rows for atomic batches, which EVENTUAL keyspaces do not support",
          "leave it out, or give --mode strong");
    }
    if (options.journal(name).isPresent() && mode != Replication.eventual) {
      throw CommandFailed.usage(
          "--conflict-journal is for EVENTUAL keyspaces; STRONG ones have no conflicts",
          "give --mode eventual, or leave it out");
    }
    if (linearizableRegister && siblings) {
      throw CommandFailed.usage(
          "--linearizable-register and --siblings are mutually exclusive", "choose one of the two");
    }
    if (history != null && (mode != Replication.strong || linearizableRegister || siblings)) {
      throw CommandFailed.usage(
          "--history requires ordered writes, which EVENTUAL keyspaces do not have",
          "leave it out, or give --mode strong");
    }
  }

  @Override
  public Integer call() {
    KeyspaceOptions chosen = options.chosen();
    checkCombination();
    if (history != null) {
      return createWithHistory(history, chosen);
    }
    if (linearizableRegister) {
      return createRegisters(chosen);
    }
    if (siblings) {
      return createSiblings(chosen);
    }
    if (pinned) {
      return print(
          flags.ask(
              terminal, client -> client.admin().createPinnedKeyspace(name, hashTags, chosen)));
    }
    Keyspace created =
        flags.ask(
            terminal,
            client ->
                hashTags
                    ? client.admin().createTaggedKeyspace(name, chosen)
                    : client.admin().createKeyspace(name, mode.proto, chosen));
    if (hashTags && !created.getHashTags()) {
      throw CommandFailed.unavailable(
          "keyspace '" + name + "' was created without hash tags: a node runs an earlier release",
          "upgrade all nodes, drop the keyspace, and create it again");
    }
    return print(created);
  }

  private int createWithHistory(Retention retention, KeyspaceOptions chosen) {
    Keyspace created =
        flags.ask(
            terminal,
            client -> client.admin().createHistoryKeyspace(name, retention, hashTags, chosen));
    if (!created.hasHistory()) {
      throw CommandFailed.unavailable(
          "keyspace '" + name + "' was created without history: a node runs an earlier release",
          "upgrade all nodes, drop the keyspace, and create it again");
    }
    return print(created);
  }

  private int createRegisters(KeyspaceOptions chosen) {
    if (mode != Replication.eventual) {
      throw CommandFailed.usage(
          "--linearizable-register is for EVENTUAL keyspaces; the rows of STRONG ones are"
              + " linearizable",
          "give --mode eventual, or leave it out");
    }
    Keyspace created =
        flags.ask(terminal, client -> client.admin().createRegisterKeyspace(name, chosen));
    if (!created.getLinearizableRegister()) {
      throw CommandFailed.unavailable(
          "keyspace '" + name + "' was created without registers: a node runs an earlier release",
          "upgrade all nodes, drop the keyspace, and create it again");
    }
    return print(created);
  }

  private int createSiblings(KeyspaceOptions chosen) {
    if (mode != Replication.eventual) {
      throw CommandFailed.usage(
          "--siblings is for EVENTUAL keyspaces; STRONG keyspaces have no concurrent writes",
          "give --mode eventual, or leave it out");
    }
    Keyspace created =
        flags.ask(terminal, client -> client.admin().createSiblingsKeyspace(name, chosen));
    if (!created.getSiblings()) {
      throw CommandFailed.unavailable(
          "keyspace '" + name + "' was created without siblings: a node runs an earlier release",
          "upgrade all nodes, drop the keyspace, and create it again");
    }
    return print(created);
  }

  /** Enables the conflict journal if requested, then prints the new keyspace. */
  private int print(Keyspace created) {
    Keyspace configured = options.journal(name).map(this::alter).orElse(created);
    KeyspaceText.print(terminal, flags.json(), List.of(configured));
    return Exit.OK.code();
  }

  private Keyspace alter(AlterKeyspaceRequest journal) {
    Keyspace changed;
    try {
      changed = flags.ask(terminal, client -> client.admin().alterKeyspace(journal));
    } catch (RuntimeException e) {
      terminal.warn(
          "keyspace '%s' was created, but its conflict journal may not be enabled; see: kv keyspace describe %s"
              .formatted(name, name));
      throw e;
    }
    KeyspaceFlags.requireJournal(journal, changed);
    return changed;
  }
}
