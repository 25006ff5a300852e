package io.capstan.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * The check for misspelled and misplaced properties, which Spring ignores.
 *
 * <p>An application may use the prefix for properties of its own, and nodes read {@code CAPSTAN_}
 * variables too. An unknown name therefore stops the application only if it seems to be meant for a
 * {@link Target} that is not set, whose default would send data elsewhere or unencrypted.
 */
final class UnknownProperties {
  private static final String PREFIX = "(spring\\.(data\\.)?)?capstan[.-]";

  /**
   * A property that decides where data goes.
   *
   * @param names the pattern of mistaken names, after the prefix
   * @param defaults the pattern of the values that ask for the default anyway
   */
  private record Target(String property, String names, String defaults) {}

  private static final Target SEEDS =
      new Target(
          "capstan.seeds",
          "((client|cluster)\\.)?(seed(?!s.?only).*|(host|server|node|endpoint|ur[il]|address(e)?|contact.?point)s?(\\W\\d+\\W?)?)",
          "((localhost|127\\.0\\.0\\.1)(:740[012])?[, ]*)*");

  private static final Target CA =
      new Target("capstan.tls.ca", "(client\\.)?(tls|ssl|ca\\b).*", "(?i)(false)?");

  private static final List<Target> TARGETS =
      List.of(
          SEEDS,
          CA,
          new Target(
              "capstan.cache.keyspace", "cach[^.]*[.-]k[a-z.-]*sp[a-z.-]*", "(spring-cache)?"),
          new Target(
              "capstan.http-session.keyspace",
              "(http.?)?sess[^.]*[.-]k[a-z.-]*sp[a-z.-]*",
              "(spring-sessions)?"));

  /** Matches the variables that Kubernetes sets for each Service, such as one named capstan-tls. */
  private static final String SERVICE_LINK =
      ".*\\.(service\\.(host|port.*)|port\\W\\d+\\W+(tcp|udp|sctp).*)";

  /** Matches a value that lists {@code host:port} addresses. */
  private static final String ADDRESSES = "([\\w.:\\[\\]-]*[a-zA-Z.\\]][\\w.\\]-]*:\\d{4,5}[, ]*)+";

  private record Unknown(String written, String name, String value, boolean variable) {
    boolean isMeantFor(Target target) {
      return !isServiceLink()
          && (name.matches(PREFIX + target.names()) || (target.equals(SEEDS) && listsSeeds()));
    }

    private boolean isServiceLink() {
      return variable
          && (name.matches(SERVICE_LINK)
              || (name.endsWith(".port") && value.matches("(tcp|udp|sctp)://.*")));
    }

    /**
     * Leaves a nested name, such as capstan.mail.relay, to the application if its port is not a
     * node's.
     */
    private boolean listsSeeds() {
      return !variable
          && value.matches(ADDRESSES)
          && (name.matches(PREFIX + "[^.]*") || value.matches(".*:740\\d\\b.*"));
    }
  }

  private final Environment environment;
  private final boolean customized;

  /**
   * Creates the check.
   *
   * @param customized whether the application's own code may set the seeds and the CA
   */
  UnknownProperties(Environment environment, boolean customized) {
    this.environment = environment;
    this.customized = customized;
  }

  /**
   * Reports the unknown properties. Their values are never shown, because they may be secrets.
   *
   * @throws IllegalArgumentException if the application would use a default that it does not want
   */
  void check(Consumer<String> warnings) {
    for (Unknown unknown : find()) {
      Optional<Target> missed =
          TARGETS.stream().filter(unknown::isMeantFor).filter(each -> !isSet(each)).findFirst();
      String problem =
          "Capstan does not read "
              + unknown.written()
              + missed.map(target -> "; set " + target.property() + " instead").orElse("");
      if (missed.filter(target -> isHarmful(unknown, target)).isPresent()) {
        throw new IllegalArgumentException(problem);
      }
      if (missed.isPresent() || !unknown.variable()) {
        warnings.accept(problem);
      }
    }
  }

  private boolean isHarmful(Unknown unknown, Target target) {
    boolean setInCode = customized && (target.equals(SEEDS) || target.equals(CA));
    return !setInCode && !unknown.value().matches(target.defaults());
  }

  private boolean isSet(Target target) {
    return Binder.get(environment).bind(target.property(), String[].class).isBound();
  }

  private List<Unknown> find() {
    KnownProperties known = KnownProperties.load();
    List<Unknown> found = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (known.isComplete() && source instanceof IterableConfigurationPropertySource names) {
        boolean variable = source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
        names.stream()
            .filter(
                name -> name.toString().matches(PREFIX + ".*") && !known.contains(name, variable))
            .map(source::getConfigurationProperty)
            .filter(Objects::nonNull)
            .forEach(property -> found.add(describe(property, variable)));
      }
    }
    return found;
  }

  private Unknown describe(ConfigurationProperty property, boolean variable) {
    ConfigurationPropertyName name = property.getName();
    String text = name.toString();
    return new Unknown(
        variable ? text.toUpperCase(Locale.ROOT).replace('.', '_') : text,
        text,
        environment.resolvePlaceholders(String.valueOf(property.getValue())).strip(),
        variable);
  }
}
