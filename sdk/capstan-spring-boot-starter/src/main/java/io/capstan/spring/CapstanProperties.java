package io.capstan.spring;

import io.capstan.Capstan;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/**
 * The settings of the client.
 *
 * @param seeds Addresses (host:port) of some nodes. The default is the cluster of "kv up".
 * @param seedsOnly Whether to connect only to the seeds, which relay requests to the other nodes.
 * @param deadline Time limit of each request, including its retries.
 * @param prefer ID of the node that reads try first.
 * @param region Region of this application, whose nodes are tried first and form local quorums.
 * @param zone Zone of this application, whose nodes are tried first.
 * @param token Token that authenticates the user. Requires TLS.
 * @param tokenFile File that contains the token.
 * @param startupTimeout How long startup waits for the cluster. With 0, startup neither contacts
 *     the cluster nor creates keyspaces.
 * @param nearCache Size of the near cache of each keyspace, which needs a change feed.
 */
@ConfigurationProperties("capstan")
record CapstanProperties(
    @DefaultValue({"127.0.0.1:7400", "127.0.0.1:7401", "127.0.0.1:7402"}) List<String> seeds,
    boolean seedsOnly,
    @DefaultValue("5s") Duration deadline,
    @Nullable String prefer,
    @Nullable String region,
    @Nullable String zone,
    @Nullable String token,
    @Nullable String tokenFile,
    @DefaultValue("30s") Duration startupTimeout,
    @DefaultValue Map<String, DataSize> nearCache,
    @DefaultValue Tls tls,
    @DefaultValue Health health,
    @DefaultValue SessionToken sessionToken) {
  private static final Log LOG = LogFactory.getLog(CapstanProperties.class);

  /**
   * The files for TLS.
   *
   * @param ca File with the certificate of the cluster's CA. Enables TLS.
   * @param certificate File with the client certificate, for mutual TLS.
   * @param key File with the private key. The default is the certificate file.
   * @param keyPasswordFile File with the password of the key or key store.
   * @param crl File with certificate revocation lists.
   */
  record Tls(
      @Nullable String ca,
      @Nullable String certificate,
      @Nullable String key,
      @Nullable String keyPasswordFile,
      @Nullable String crl) {
    void applyTo(Capstan.Builder builder) {
      if (file(certificate).isPresent() || file(key).isPresent()) {
        Path identity = required(certificate, "certificate");
        builder.tls(required(ca, "ca"), identity, file(key).orElse(identity));
      } else {
        file(ca).ifPresent(builder::tls);
      }
      file(keyPasswordFile).ifPresent(builder::tlsKeyPasswordFile);
      file(crl).ifPresent(builder::tlsCrl);
    }

    private static Path required(@Nullable String value, String name) {
      return file(value)
          .orElseThrow(
              () -> new IllegalArgumentException("mutual TLS also needs capstan.tls." + name));
    }
  }

  /**
   * The settings of the health indicator.
   *
   * @param timeout How long the health indicator waits for a node to respond.
   */
  record Health(@DefaultValue("2s") Duration timeout) {}

  /**
   * The settings of {@link SessionTokenFilter}.
   *
   * @param enabled Whether to carry session tokens in HTTP requests and responses.
   * @param cookieName Prefix of the names of the token's cookies.
   */
  record SessionToken(
      @DefaultValue("true") boolean enabled, @DefaultValue("CAPSTAN_SESSION") String cookieName) {}

  /**
   * Returns a builder with these settings.
   *
   * @param customized whether the application's own code may still change the builder
   */
  Capstan.Builder toBuilder(Environment environment, boolean customized) {
    new UnknownProperties(environment, customized).check(LOG::warn);
    if (!customized) {
      if (seeds.isEmpty()) {
        throw new IllegalArgumentException(
            "capstan.seeds is empty; check the variable that supplies it");
      }
      LOG.info("The Capstan client uses the seeds " + seeds);
    }
    if (text(token).filter(secret -> secret.startsWith("${")).isPresent()) {
      LOG.warn("capstan.token is a placeholder whose variable is not set");
    }
    if (text(token).isPresent() && text(tokenFile).isPresent()) {
      throw new IllegalArgumentException("set capstan.token or capstan.token-file, not both");
    }
    Capstan.Builder builder = Capstan.builder().seeds(seeds).deadline(deadline);
    if (seedsOnly) {
      builder.seedsOnly();
    }
    text(prefer).ifPresent(builder::prefer);
    text(region).ifPresent(builder::region);
    text(zone).ifPresent(builder::zone);
    text(token).ifPresent(builder::token);
    file(tokenFile).ifPresent(builder::tokenFile);
    nearCache.forEach((keyspace, size) -> builder.nearCache(keyspace, size.toBytes()));
    tls.applyTo(builder);
    return builder;
  }

  private static Optional<String> text(@Nullable String value) {
    return Optional.ofNullable(value).filter(StringUtils::hasText);
  }

  /** Converts a file name here, because Spring would resolve a relative path as a resource. */
  private static Optional<Path> file(@Nullable String value) {
    return text(value).map(Path::of);
  }

  /** Omits the token. */
  @Override
  public String toString() {
    return "CapstanProperties" + seeds;
  }
}
