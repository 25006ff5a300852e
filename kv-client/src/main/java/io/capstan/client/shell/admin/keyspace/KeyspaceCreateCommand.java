package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.AdminFlags;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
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
          "Permanent: keys with the same {tag} are stored together, which makes their scans"
              + " faster, and in a STRONG keyspace their batches and transactions.")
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
              + " watches, leases, locks and queues. Rules out TTLs, splits, and transactions"
              + " with begin or client.transact. For watches alone, use --feed.")
  private @Nullable Retention history;

  @Option(
      names = "--if-not-exists",
      description =
          "Succeeds if the keyspace exists with the same permanent properties and the given"
              + " options, or a longer feed. Otherwise names the differences.")
  private boolean ifNotExists;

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
    if (linearizableRegister && mode != Replication.eventual) {
      throw CommandFailed.usage(
          "--linearizable-register is for EVENTUAL keyspaces; the rows of STRONG ones are"
              + " linearizable",
          "give --mode eventual, or leave it out");
    }
    if (siblings && mode != Replication.eventual) {
      throw CommandFailed.usage(
          "--siblings is for EVENTUAL keyspaces; STRONG keyspaces have no concurrent writes",
          "give --mode eventual, or leave it out");
    }
  }

  @Override
  public Integer call() {
    KeyspaceDefinition definition = definition();
    checkCombination();
    Keyspace keyspace = ifNotExists ? ensure(definition) : create(definition);
    KeyspaceText.print(terminal, flags.json(), List.of(keyspace));
    return Exit.OK.code();
  }

  private KeyspaceDefinition definition() {
    var permanent =
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(mode.proto)
            .setHashTags(hashTags)
            .setPinned(pinned)
            .setLinearizableRegister(linearizableRegister)
            .setSiblings(siblings);
    if (history != null) {
      permanent.setHistory(history);
    }
    return new KeyspaceDefinition(permanent.build(), options.change(name));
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
    requireCreatedWith("history", history == null || created.hasHistory());
    requireCreatedWith("hash tags", !hashTags || created.getHashTags());
    requireCreatedWith("registers", !linearizableRegister || created.getLinearizableRegister());
    requireCreatedWith("siblings", !siblings || created.getSiblings());
    return options.journal(name).map(this::alter).orElse(created);
  }

  private void requireCreatedWith(String property, boolean satisfied) {
    if (!satisfied) {
      throw CommandFailed.unavailable(
          "keyspace '%s' was created without %s: a node runs an earlier release"
              .formatted(name, property),
          "upgrade all nodes, drop the keyspace, and create it again");
    }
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
