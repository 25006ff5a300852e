package io.capstan.server.security;

import io.capstan.server.config.ServerConfig;
import io.capstan.server.security.NodeCertificateCheck.Defect;
import io.capstan.transport.CertificateChains;
import io.capstan.transport.CertificateFileException;
import io.capstan.transport.CertificateStore;
import io.capstan.transport.Credentials;
import io.capstan.transport.TlsFiles;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's certificates over time. This class validates them at startup, reloads them, and reports
 * their expiry.
 *
 * <p>Thread safety: one thread at a time calls {@link #refresh}; any thread may call the rest.
 */
public final class NodeCertificates {
  private static final Logger LOG = LoggerFactory.getLogger(NodeCertificates.class);
  private static final Duration EXPIRY_WARNING = Duration.ofDays(21);
  private static final Duration REMINDER_INTERVAL = Duration.ofDays(1);

  private final Path file;
  private final CertificateStore store;
  private final NodeCertificateCheck check;
  private final InstantSource clock;
  private final Reload renewal = new Reload("TLS certificates");
  private final Reload revocation = new Reload("certificate revocation lists");
  private final Map<String, Instant> warnedAt = new HashMap<>();

  /** The defects with which the certificate in use was accepted. A renewal must not add any. */
  private volatile Map<Defect, String> tolerated = Map.of();

  /**
   * Loads and validates the configured files. Logs nothing before the first refresh.
   *
   * @param hasData whether the node has run before
   * @throws CertificateFileException if the node cannot work with the files
   */
  public NodeCertificates(ServerConfig config, boolean hasData, InstantSource clock) {
    TlsFiles files = config.security().tls().orElseThrow();
    this.file = files.identity().orElseThrow().certificate();
    this.store = new CertificateStore(files);
    this.check = new NodeCertificateCheck(config, store);
    this.clock = clock;
    accept(store.credentials(), defect -> check.preventsStartup(defect, hasData));
  }

  private void accept(Credentials credentials, Predicate<Defect> fatal) {
    Map<Defect, String> defects = check.defects(credentials);
    List<String> descriptions = defects.values().stream().distinct().toList();
    if (defects.keySet().stream().anyMatch(fatal)) {
      throw new CertificateFileException(file, String.join(". Also, ", descriptions));
    }
    tolerated = defects;
  }

  public CertificateStore store() {
    return store;
  }

  /** Reloads the files that have changed, and returns true if any of them is now in use. */
  public boolean refresh() {
    boolean renewed =
        renewal.run(() ->
            store.reloadCredentials(
                next -> accept(next, defect -> !tolerated.containsKey(defect))));
    boolean revoked = revocation.run(store::reloadRevocations);
    warnings().forEach(warning -> daily(LOG::warn, warning));
    unusable()
        .map(reason -> file + ": " + reason + "; new connections fail until it is replaced")
        .ifPresent(error -> daily(LOG::error, error));
    return renewed || revoked;
  }

  /** Returns true while files on disk are unusable and their previous version is in use. */
  public boolean reloadRejected() {
    return renewal.rejection != null || revocation.rejection != null;
  }

  /** Returns the earliest expiry of the node's certificate and its issuers. */
  public Instant expiry() {
    return CertificateChains.expiry(firstToExpire());
  }

  /** Returns the time until {@link #expiry}, which is negative afterward. */
  public Duration remaining() {
    return Duration.between(clock.instant(), expiry());
  }

  /** Returns the reason why peers now reject the certificate: it has expired or is revoked. */
  public Optional<String> unusable() {
    return remaining().isNegative()
        ? Optional.of(CertificateChains.name(firstToExpire()) + " expired at " + expiry())
        : store.revocation(store.credentials().presented());
  }

  private X509Certificate firstToExpire() {
    return Collections.min(
        store.credentials().path(), Comparator.comparing(CertificateChains::expiry));
  }

  /** Returns the problems that the node can run with for now. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    tolerated.values().stream().distinct().forEach(defect -> warnings.add(file + ": " + defect));
    if (!remaining().isNegative() && remaining().compareTo(EXPIRY_WARNING) < 0) {
      String name = CertificateChains.name(firstToExpire());
      warnings.add("%s: %s expires at %s; renew it".formatted(file, name, expiry()));
    }
    store
        .revocations()
        .nextUpdate()
        .filter(clock.instant()::isAfter)
        .map(due -> "An update of tls-crl was due at " + due + "; the old list stays in force")
        .ifPresent(warnings::add);
    for (X500Principal signer : store.revocations().unknownSigners()) {
      warnings.add(
          "The revocation list of '"
              + signer
              + "' is not signed by a known CA; check tls-crl, or put that CA's certificate"
              + " into the same PEM file");
    }
    return warnings;
  }

  private void daily(Consumer<String> log, String message) {
    Instant now = clock.instant();
    warnedAt.values().removeIf(now.minus(REMINDER_INTERVAL)::isAfter);
    if (warnedAt.putIfAbsent(message, now) == null) {
      log.accept(message);
    }
  }

  /** The reloading of one group of files, which logs each rejection once. */
  private static final class Reload {
    private final String subject;
    private volatile @Nullable String rejection;

    Reload(String subject) {
      this.subject = subject;
    }

    boolean run(BooleanSupplier reload) {
      try {
        boolean changed = reload.getAsBoolean();
        if (changed || rejection != null) {
          LOG.info("Reloaded the {}", subject);
        }
        rejection = null;
        return changed;
      } catch (CertificateFileException e) {
        if (!Objects.equals(rejection, e.getMessage())) {
          LOG.warn("Cannot reload the {}; keeping the previous ones: {}", subject, e.getMessage());
        }
        rejection = e.getMessage();
        return false;
      }
    }
  }
}
