package io.capstan.client.shell.data;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.local.ClusterDirectory;
import io.capstan.client.shell.output.Durations;
import io.capstan.transport.CertificateFileException;
import io.capstan.transport.TlsFiles;
import io.capstan.util.SettingText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select a cluster, credentials and the request timeout. */
public final class ConnectionFlags {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final String DEFAULT_PORT = ":7400";

  /** The node to ask if nothing selects a cluster. */
  public static final String DEFAULT_SERVER = "127.0.0.1" + DEFAULT_PORT;

  @Option(
      names = "--server",
      paramLabel = "HOST[:PORT]",
      description =
          "The node to ask first; default: a node of the local cluster, or else "
              + DEFAULT_SERVER
              + ".")
  private @Nullable String server;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "The local cluster's directory; default: $$KV_HOME or .kv.")
  private @Nullable Path dir;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "The request timeout; default: 5s.")
  private @Nullable Duration timeout;

  @Option(
      names = "--node",
      paramLabel = "ID",
      description = "Prefers this node, including for reads that any replica may serve.")
  private @Nullable String node;

  @Option(
      names = "--region",
      paramLabel = "REGION",
      description =
          "Your region, for routing and the quorum local-majority; default:" + " $$KV_REGION.")
  private @Nullable String region;

  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      description =
          "Connects with TLS and trusts this CA certificate; default: $$KV_TLS_CA, or"
              + " the local cluster's.")
  private @Nullable Path authority;

  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      description = "The user's certificate, whose key is --tls-key; default: $$KV_TLS_CERT.")
  private @Nullable Path certificate;

  @Option(
      names = "--tls-key",
      paramLabel = "FILE",
      description = "The key of the user's certificate; default: $$KV_TLS_KEY.")
  private @Nullable Path key;

  @Option(
      names = "--tls-key-password-file",
      paramLabel = "FILE",
      description = "A file with the key's password; default: $$KV_TLS_KEY_PASSWORD_FILE.")
  private @Nullable Path password;

  @Option(
      names = "--tls-crl",
      paramLabel = "FILE",
      description = "Rejects nodes on this certificate revocation list; default: $$KV_TLS_CRL.")
  private @Nullable Path revocations;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description =
          "A file with the user's token; default: $$KV_TOKEN_FILE. Alternatively,"
              + " $$KV_TOKEN holds the token itself.")
  private @Nullable Path tokenFile;

  public Optional<Path> directory() {
    return Optional.ofNullable(dir);
  }

  public Optional<String> node() {
    return Optional.ofNullable(node);
  }

  /**
   * Returns the comma-separated ids of {@code --node}, for a command that acts on those nodes. The
   * option then no longer names a preferred node.
   */
  public List<String> takeNodes() {
    String ids = node;
    node = null;
    return ids == null
        ? List.of()
        : Stream.of(ids.split(",", -1)).map(SettingText::trim).distinct().toList();
  }

  /** Returns the region of the option or the environment, or an empty string. */
  public String region(Terminal terminal) {
    return (region == null ? terminal.environment().getOrDefault("KV_REGION", "") : region).strip();
  }

  public Optional<Duration> timeout() {
    return Optional.ofNullable(timeout);
  }

  /**
   * Runs {@code work} with a client. Inside the kv shell, uses the shell's client unless any
   * connection option was given.
   */
  public <T> T use(Terminal terminal, Function<CapstanClient, T> work) {
    if (terminal.shared().isPresent() && !namesNode() && timeout == null) {
      return terminal.shared().get().use(work);
    }
    try (CapstanClient client = open(terminal)) {
      return work.apply(client);
    }
  }

  /** Returns true if an option selects a cluster, a node, a region or credentials. */
  boolean namesNode() {
    return namesCluster()
        || Stream.of(node, region, authority, certificate, key, password, revocations, tokenFile)
            .anyMatch(Objects::nonNull);
  }

  /**
   * Returns true if an address or credentials are given, so that a directory alone does not say how
   * to connect.
   */
  public boolean isRemote(Terminal terminal) {
    ConnectionFlags all = withDefaults(terminal);
    return all.server != null || all.authority != null || all.namesUser();
  }

  /** Returns these options, with those of the kv shell, if any, in place of omitted ones. */
  public ConnectionFlags withDefaults(Terminal terminal) {
    return terminal.shared().map(shell -> or(shell.connection())).orElse(this);
  }

  boolean namesCluster() {
    return server != null || dir != null;
  }

  private boolean namesUser() {
    return certificate != null || key != null || tokenFile != null;
  }

  /** Opens a new client. Inside the kv shell, omitted options default to the shell's. */
  public CapstanClient open(Terminal terminal) {
    return withDefaults(terminal).connect(terminal);
  }

  private ConnectionFlags or(ConnectionFlags shell) {
    var merged = new ConnectionFlags();
    merged.server = namesCluster() ? server : shell.server;
    merged.dir = namesCluster() ? dir : shell.dir;
    merged.timeout = timeout == null ? shell.timeout : timeout;
    merged.node = node == null ? shell.node : node;
    merged.region = region == null ? shell.region : region;
    merged.authority = namesCluster() || authority != null ? authority : shell.authority;
    boolean ownCredentials = namesCluster() || namesUser(); // if so, ignore the shell's credentials
    merged.certificate = ownCredentials ? certificate : shell.certificate;
    merged.key = ownCredentials ? key : shell.key;
    merged.tokenFile = ownCredentials ? tokenFile : shell.tokenFile;
    merged.password = ownCredentials || password != null ? password : shell.password;
    merged.revocations = namesCluster() || revocations != null ? revocations : shell.revocations;
    return merged;
  }

  private CapstanClient connect(Terminal terminal) {
    var builder = CapstanClient.builder().deadline(timeout().orElse(TIMEOUT));
    if (!region(terminal).isEmpty()) {
      builder.region(region(terminal));
    }
    // Terminal.warn would flush standard output, which may block the network thread.
    builder.onSeedFallback(notice -> terminal.err().println("kv: warning: " + notice));
    try {
      builder.seeds(server == null ? local(terminal, builder) : withPorts(server));
    } catch (IllegalArgumentException e) {
      throw CommandFailed.usage(String.valueOf(e.getMessage()), "give it as --server HOST:PORT");
    }
    try {
      secure(terminal, builder);
      node().ifPresent(builder::prefer);
      return !region(terminal).isEmpty()
          ? ClusterDirectory.choose(dir, terminal)
              .buildIn(region(terminal), server == null ? List.of() : withPorts(server), builder)
          : builder.build();
    } catch (CertificateFileException | IllegalArgumentException e) {
      throw CommandFailed.usage(
          String.valueOf(e.getMessage()), "see --tls-ca, --tls-cert, --tls-key and --token-file");
    }
  }

  private void secure(Terminal terminal, CapstanClient.Builder builder) {
    Optional<Path> ca = flagOrEnvironment(authority, "KV_TLS_CA", terminal);
    Optional<TlsFiles.Identity> own = identity(terminal);
    boolean hasToken = setToken(terminal, builder);
    Optional<TlsFiles> local =
        server == null ? ClusterDirectory.choose(dir, terminal).administrator() : Optional.empty();
    Optional<Path> trusted = ca.or(() -> local.map(TlsFiles::authorities));
    if (trusted.isPresent()) {
      boolean asAdministrator = own.isEmpty() && !hasToken && ca.isEmpty();
      builder.tls(
          new TlsFiles(
              trusted.get(),
              asAdministrator ? local.flatMap(TlsFiles::identity) : own,
              flagOrEnvironment(password, "KV_TLS_KEY_PASSWORD_FILE", terminal),
              flagOrEnvironment(revocations, "KV_TLS_CRL", terminal)));
    } else if (certificate != null || revocations != null) {
      terminal.warn("connecting without TLS, because --tls-ca is not given");
    }
  }

  private Optional<TlsFiles.Identity> identity(Terminal terminal) {
    boolean byFlags = namesUser(); // flags override credentials in the environment
    Optional<Path> ownCertificate =
        byFlags
            ? Optional.ofNullable(certificate)
            : flagOrEnvironment(null, "KV_TLS_CERT", terminal);
    Optional<Path> ownKey =
        byFlags ? Optional.ofNullable(key) : flagOrEnvironment(null, "KV_TLS_KEY", terminal);
    if (ownCertificate.isPresent() != ownKey.isPresent()) {
      throw CommandFailed.usage(
          "a client certificate and its key must be given together",
          "give both: --tls-cert FILE --tls-key FILE; they may be the same file");
    }
    return ownCertificate.map(file -> new TlsFiles.Identity(file, ownKey.orElseThrow()));
  }

  private static Optional<Path> flagOrEnvironment(
      @Nullable Path flag, String variable, Terminal terminal) {
    String set = terminal.environment().getOrDefault(variable, "");
    return flag != null || set.isEmpty() ? Optional.ofNullable(flag) : Optional.of(Path.of(set));
  }

  /** Passes the token to the builder, and returns false if there is none. */
  private boolean setToken(Terminal terminal, CapstanClient.Builder builder) {
    if (namesUser() && tokenFile == null) {
      return false;
    }
    String set = terminal.environment().getOrDefault("KV_TOKEN", "");
    Optional<Path> file = flagOrEnvironment(tokenFile, "KV_TOKEN_FILE", terminal);
    if (tokenFile == null && !set.isEmpty()) {
      builder.token(set);
      return true;
    }
    file.ifPresent(builder::tokenFile);
    return file.isPresent();
  }

  /** Matches an IPv6 address whose last group could be intended as a port. */
  private static final Pattern AMBIGUOUS =
      Pattern.compile("[0-9A-Fa-f:.]*::([0-9A-Fa-f:.]*[0-9A-Fa-f])?:\\d{4,5}");

  private static List<String> withPorts(String hosts) {
    return Stream.of(hosts.split(",", -1))
        .map(SettingText::trim)
        .map(ConnectionFlags::withPort)
        .toList();
  }

  /** Appends the default port if missing. An IPv6 address without a port needs no brackets. */
  private static String withPort(String host) {
    if (host.isEmpty() || host.contains("/")) {
      return host; // the builder names the mistake
    }
    if (AMBIGUOUS.matcher(host).matches()) {
      int port = host.lastIndexOf(':');
      throw new IllegalArgumentException(
          host
              + " is ambiguous, because its last group may be a port: write ["
              + host.substring(0, port)
              + "]"
              + host.substring(port)
              + " or ["
              + host
              + "]");
    }
    int colon = host.indexOf(':');
    if (colon != host.lastIndexOf(':') && !host.startsWith("[")) {
      return "[" + host + "]" + DEFAULT_PORT;
    }
    return host.lastIndexOf(':') > host.lastIndexOf(']') ? host : host + DEFAULT_PORT;
  }

  /**
   * Returns the local cluster's seed addresses in order of preference. Also sets the expected
   * cluster ID on the builder, so that another cluster on the same ports is rejected.
   */
  private List<String> local(Terminal terminal, CapstanClient.Builder builder) {
    ClusterDirectory directory = ClusterDirectory.choose(dir, terminal);
    List<String> nodes = directory.seeds(node);
    if (nodes.isEmpty() && ClusterDirectory.isNamed(dir, terminal)) {
      throw directory.missing();
    }
    if (nodes.isEmpty()) {
      directory
          .above()
          .filter(other -> !other.seeds(null).contains(DEFAULT_SERVER))
          .ifPresent(other ->
              terminal.warn(
                  "using %s, not the cluster in %s; to use that one, set KV_HOME"
                      .formatted(DEFAULT_SERVER, other.root())));
    }
    directory.clusterId().ifPresent(builder::clusterId);
    if (node != null && !nodes.isEmpty() && !directory.hasNode(node)) {
      terminal.warn("there is no node " + node + " in this cluster; see: kv admin node list");
    }
    return nodes.isEmpty() ? List.of(DEFAULT_SERVER) : nodes;
  }
}
