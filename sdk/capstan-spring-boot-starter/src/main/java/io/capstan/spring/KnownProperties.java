package io.capstan.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/**
 * The {@code capstan.*} properties in the configuration metadata on the class path, which includes
 * any that the application declares itself.
 *
 * @param types the Java type of each property and group
 */
record KnownProperties(Map<ConfigurationPropertyName, String> types) {
  private static final String FILES = "classpath*:META-INF/spring-configuration-metadata.json";

  /** Matches the start of a generated entry, because the application may have no JSON parser. */
  private static final Pattern ENTRY =
      Pattern.compile("\"name\": *\"(capstan\\.[a-z0-9.-]+)\",\\s*\"type\": *\"([^\"]+)\"");

  static KnownProperties load() {
    var resolver = new PathMatchingResourcePatternResolver(KnownProperties.class.getClassLoader());
    Map<ConfigurationPropertyName, String> types = new HashMap<>();
    try {
      for (Resource file : resolver.getResources(FILES)) {
        Matcher entry = ENTRY.matcher(file.getContentAsString(StandardCharsets.UTF_8));
        while (entry.find()) {
          types.put(ConfigurationPropertyName.adapt(entry.group(1), '.'), entry.group(2));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + FILES, e);
    }
    return new KnownProperties(types);
  }

  /** Returns false if repackaging has dropped the starter's metadata. */
  boolean isComplete() {
    return types.containsKey(ConfigurationPropertyName.of("capstan.seeds"));
  }

  /**
   * Returns true if the name is a property, or an element of a list or map.
   *
   * @param variable whether the name is an environment variable's, in which an underscore may stand
   *     for a period or a hyphen
   */
  boolean contains(ConfigurationPropertyName name, boolean variable) {
    return types.keySet().stream()
        .filter(known -> types.keySet().stream().noneMatch(known::isAncestorOf))
        .anyMatch(known -> {
          boolean hasElements = types.getOrDefault(known, "").matches(".*(<|\\[]).*");
          return variable
              ? letters(name).equals(letters(known))
                  || (hasElements && letters(name).startsWith(letters(known)))
              : known.equals(name) || (hasElements && known.isAncestorOf(name));
        });
  }

  private static String letters(ConfigurationPropertyName name) {
    return name.toString().replaceAll("[^a-z0-9]", "");
  }
}
