package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Admin;
import io.capstan.client.CapstanClient;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.protocol.Feature;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionValues;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.runtime.Randoms;
import io.capstan.util.Sha256;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Quorum;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Administrative operations on the keyspaces that a restore writes to. All methods block. */
final class TargetKeyspaces {
  private static final int RUN_DIGITS = 6;

  private TargetKeyspaces() {}

  static boolean hasRows(CapstanClient client, String name) {
    Scanner scanner = client.keyspaceAsync(name).scan(ScanRange.all().keysOnly(true).limit(1));
    ScanPage page = scanner.nextPage().toCompletableFuture().join();
    while (page.rows().isEmpty() && !page.last()) {
      page = scanner.nextPage().toCompletableFuture().join();
    }
    return !page.rows().isEmpty();
  }

  /**
   * Creates a keyspace like the one in the backup, unless it exists. The value size limit is left
   * unset, because it may have been lowered after the rows were written. So are the options that a
   * new keyspace never has, and the change feed, which would record every row.
   */
  static void make(CapstanClient client, Keyspace keyspace, String name) {
    KeyspaceOptions.Builder initial = keyspace.getOptions().toBuilder().clearMaxValueBytes();
    KeyspaceOption.where(KeyspaceOption::isSetAfterCreation)
        .forEach(option -> OptionValues.clear(option, initial));
    KeyspaceOptions unlimited = initial.build();
    ClusterView cluster = client.cluster().toCompletableFuture().join();
    if (cluster.keyspace(name).isPresent()) {
      alter(client, name, unlimited);
      return;
    }
    var unused =
        create(client.admin(), keyspace, name, supportedBy(cluster, unlimited))
            .toCompletableFuture()
            .join();
  }

  /**
   * Replaces regional quorums with MAJORITY, their meaning in a single region, if there is none.
   */
  private static KeyspaceOptions supportedBy(ClusterView cluster, KeyspaceOptions options) {
    UnaryOperator<Quorum> adapt =
        quorum ->
            RegionalQuorums.isRegional(quorum) && !cluster.hasRegionalQuorums()
                ? Quorum.QUORUM_MAJORITY
                : quorum;
    return options.toBuilder()
        .setReadQuorum(adapt.apply(options.getReadQuorum()))
        .setWriteQuorum(adapt.apply(options.getWriteQuorum()))
        .build();
  }

  /**
   * Creates the keyspace that will replace {@code live}, and keeps a pin that is newer than the
   * backup.
   */
  static void makeReplacement(CapstanClient client, Keyspace keyspace, String name, String live) {
    ClusterView cluster = client.cluster().toCompletableFuture().join();
    boolean pin =
        keyspace.getMode() == Mode.MODE_STRONG
            && cluster.keyspace(live).filter(Keyspace::getPinned).isPresent();
    make(client, pin ? keyspace.toBuilder().setPinned(true).build() : keyspace, name);
  }

  /** Returns the name that releases 3 and 4 gave to replacements. */
  static String temporaryName(String name) {
    return "restoring-" + Sha256.hex(name.getBytes(UTF_8)).substring(0, 16);
  }

  /** Returns a name for a replacement that no other run uses, so that runs cannot mix rows. */
  static String stagingName(String name) {
    return stem(name) + HexFormat.of().toHexDigits(Randoms.system().nextLong(), RUN_DIGITS);
  }

  /**
   * Returns the current description of a keyspace that this run writes to.
   *
   * @throws CommandFailed if the keyspace is gone
   */
  static Keyspace require(CapstanClient client, String name) {
    return await(client.admin().latestCluster()).keyspace(name).orElseThrow(() -> overtaken(name));
  }

  /** Fails if a keyspace has been dropped or replaced. */
  static void requireUnchanged(CapstanClient client, Keyspace target) {
    if (require(client, target.getName()).getIncarnation() != target.getIncarnation()) {
      throw overtaken(target.getName());
    }
  }

  private static CommandFailed overtaken(String name) {
    return CommandFailed.unavailable(
        "keyspace \"%s\" was dropped or replaced, probably by another restore; this one has stopped"
            .formatted(name),
        "check that no other restore is running; if you still want this one, run it again");
  }

  /** Returns true if a keyspace is any run's replacement of the named one. */
  static boolean isTemporaryOf(String name, String candidate) {
    return isTemporary(candidate) && candidate.startsWith(stem(name));
  }

  private static String stem(String name) {
    String fixed = temporaryName(name);
    return fixed.substring(0, fixed.length() - RUN_DIGITS);
  }

  /** Returns false for a keyspace that a restore has closed, or has yet to swap in. */
  static boolean isOpen(Keyspace keyspace) {
    return !keyspace.hasLoad() && !isTemporary(keyspace.getName());
  }

  static boolean isTemporary(String name) {
    return name.matches("restoring-\\p{XDigit}{16}");
  }

  /**
   * Configures a filled keyspace's change feed like that of the live keyspace whose name it has or
   * will take, or else as in the backup.
   */
  static void startFeed(
      CapstanClient client, Keyspace source, String name, String live, Terminal terminal) {
    if (source.getMode() != Mode.MODE_STRONG || source.hasHistory()) {
      return;
    }
    ClusterView cluster = await(client.admin().latestCluster());
    Keyspace model = cluster.keyspace(live).filter(FeedOptions::isOn).orElse(source);
    if (!FeedOptions.isOn(model) || cluster.keyspace(name).filter(FeedOptions::isOn).isPresent()) {
      return;
    }
    var request =
        OptionValues.copy(model.getFeed(), AlterKeyspaceRequest.newBuilder()).setName(name);
    SettingsRestore.refusalOf(client.admin().alterKeyspace(request.build()))
        .ifPresent(reason ->
            terminal.warn(
                "keyspace \"%s\" is restored without its change feed: %s".formatted(live, reason)));
  }

  /**
   * Sets on a filled keyspace each limit of the live keyspace whose name it has or will take, or
   * else that in the backup. An old backup thus cannot lift a limit that an operator has set since.
   */
  static void setLimits(
      CapstanClient client, Keyspace source, String name, String live, Terminal terminal) {
    ClusterView cluster = await(client.admin().latestCluster());
    KeyspaceOptions.Builder wanted = source.getOptions().toBuilder();
    cluster.keyspace(live).ifPresent(keyspace -> wanted.mergeFrom(keyspace.getOptions()));
    KeyspaceOptions now = cluster.keyspace(name).orElseThrow(() -> overtaken(name)).getOptions();
    if (now.getMaxBytes() == wanted.getMaxBytes() && now.getMaxRate() == wanted.getMaxRate()) {
      return;
    }
    AlterKeyspaceRequest request =
        AlterKeyspaceRequest.newBuilder()
            .setName(name)
            .setMaxBytes(wanted.getMaxBytes())
            .setMaxRate(wanted.getMaxRate())
            .build();
    Optional<String> refusal =
        Feature.KEYSPACE_LIMITS.isIn(cluster.toProto())
            ? SettingsRestore.refusalOf(client.admin().alterKeyspace(request))
            : Optional.of(Feature.KEYSPACE_LIMITS.refusal().error().getMessage());
    refusal.ifPresent(reason ->
        terminal.warn(
            "keyspace \"%s\" is restored without its limits: %s".formatted(live, reason)));
  }

  /** Makes a filled keyspace read-only if the live one is, or the one in the backup was. */
  static void setReadOnly(
      CapstanClient client, Keyspace source, String name, String live, Terminal terminal) {
    ClusterView cluster = await(client.admin().latestCluster());
    if (!source.getOptions().getReadOnly()
        && cluster.keyspace(live).filter(now -> now.getOptions().getReadOnly()).isEmpty()) {
      return;
    }
    var request = AlterKeyspaceRequest.newBuilder().setName(name).setReadOnly(true).build();
    Optional<String> refusal =
        Feature.FENCES.isIn(cluster.toProto())
            ? SettingsRestore.refusalOf(client.admin().alterKeyspace(request))
            : Optional.of(Feature.FENCES.refusal().error().getMessage());
    terminal.warn(
        refusal
            .map(reason -> "keyspace \"%s\" is not made read-only: %s".formatted(live, reason))
            .orElse(
                "keyspace \"%s\" is restored read-only; to allow writes, run: kv keyspace alter %s --no-read-only"
                    .formatted(live, live)));
  }

  /** Drops those of the named keyspaces that exist and are {@code unwanted}. */
  static void drop(CapstanClient client, List<String> names, Predicate<Keyspace> unwanted) {
    ClusterView cluster = client.admin().latestCluster().toCompletableFuture().join();
    names.stream()
        .filter(name -> cluster.keyspace(name).filter(unwanted).isPresent())
        .forEach(name -> client.admin().dropKeyspace(name).toCompletableFuture().join());
  }

  /** Works like {@link #drop}, but only warns of a failure. */
  static void dropTemporary(
      CapstanClient client, List<String> names, Predicate<Keyspace> unwanted, Terminal terminal) {
    try {
      drop(client, names, unwanted);
    } catch (CompletionException e) {
      terminal.warn(
          "temporary keyspaces may be left: %s (%s)"
              .formatted(String.join(", ", names), CapstanException.from(e).getMessage()));
    }
  }

  /** Creates a keyspace with the permanent options of another. */
  static CompletionStage<Keyspace> create(
      Admin admin, Keyspace like, String name, KeyspaceOptions options) {
    return admin.createKeyspace(
        KeyspaceDefinition.of(like.toBuilder().clearFeed().build()).creation().toBuilder()
            .setName(name)
            .setOptions(options)
            .build());
  }

  /** Changes the keyspace options that differ from the wanted ones, but no limit or fence. */
  static void alter(CapstanClient client, String name, KeyspaceOptions options) {
    ClusterView cluster = client.cluster().toCompletableFuture().join();
    KeyspaceOptions now = cluster.keyspace(name).orElseThrow(() -> overtaken(name)).getOptions();
    KeyspaceOptions wanted =
        supportedBy(cluster, options).toBuilder()
            .setMaxBytes(now.getMaxBytes())
            .setMaxRate(now.getMaxRate())
            .setReadOnly(now.getReadOnly())
            .build();
    AlterKeyspaceRequest.Builder request = AlterKeyspaceRequest.newBuilder().setName(name);
    for (KeyspaceOption option : KeyspaceOption.values()) {
      if (OptionValues.get(option, now) != OptionValues.get(option, wanted)) {
        OptionValues.set(option, request, OptionValues.get(option, wanted));
      }
    }
    if (!now.equals(wanted)) {
      var unused = client.admin().alterKeyspace(request.build()).toCompletableFuture().join();
    }
  }
}
