package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import io.capstan.util.SettingsFile;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;

/** The text form of {@link LocalCluster}: sorted Java properties, without a timestamp comment. */
final class ClusterFile {
  private static final String ID = "cluster.id";
  private static final String CREATED = "created";
  private static final String STRONG_SHARDS = "strong.shards";
  private static final String HEAP = "heap";
  private static final String FIRST = "first.nodes";
  private static final String NODE = "node.";
  private static final String REGION = "region.";
  private static final String ROUND_TRIP = "round.trip";
  private static final String SETTING = "set.";

  private ClusterFile() {}

  static String write(LocalCluster cluster) {
    Map<String, String> lines = new TreeMap<>();
    lines.put(ID, cluster.id());
    lines.put(CREATED, cluster.created().toString());
    lines.put(STRONG_SHARDS, Integer.toString(cluster.strongShards()));
    lines.put(HEAP, cluster.heap());
    if (cluster.first() != cluster.nodes().size()) {
      lines.put(FIRST, Integer.toString(cluster.first()));
    }
    cluster.nodes().forEach(node -> lines.put(NODE + node.id(), node.endpoints()));
    for (LocalNode node : cluster.nodes()) {
      cluster.regionOf(node).ifPresent(region -> lines.put(REGION + node.id(), region));
    }
    cluster
        .regions()
        .flatMap(RegionLayout::uniformRoundTrip)
        .ifPresent(time -> lines.put(ROUND_TRIP, time.toString()));
    cluster.settings().forEach((key, value) -> lines.put(SETTING + key, value));
    return properties("A local Capstan cluster, made by kv up.", lines);
  }

  /** Parses the output of {@link #write}. {@code source} names the file in error messages. */
  static LocalCluster read(String text, String source) {
    Properties lines = new Properties();
    for (SettingsFile.Entry entry : SettingsFile.parse(text)) {
      // The nodes interpret their own settings.
      boolean forNodes = entry.key().startsWith(SETTING);
      lines.setProperty(entry.key(), forNodes ? entry.text().literal() : entry.text().value());
    }
    try {
      List<LocalNode> nodes = nodes(lines);
      return new LocalCluster(
          required(lines, ID),
          Instant.parse(required(lines, CREATED)),
          nodes,
          Integer.parseInt(lines.getProperty(FIRST, "" + nodes.size())),
          Integer.parseInt(required(lines, STRONG_SHARDS)),
          required(lines, HEAP),
          settings(lines),
          regions(lines, nodes));
    } catch (IllegalArgumentException | DateTimeParseException e) {
      throw CommandFailed.usage(
          source + " cannot be read: " + e.getMessage(),
          "repair the file, or move the directory away and run: kv up");
    }
  }

  /** Formats the entries as escaped Java properties, in map order. */
  private static String properties(String comment, Map<String, String> lines) {
    var text = new StringBuilder("# " + comment + "\n");
    lines.forEach((key, value) -> text.append(property(key, value)).append('\n'));
    return text.toString();
  }

  /** Returns one escaped line, without a line terminator. */
  static String property(String key, String value) {
    Properties one = new Properties();
    one.setProperty(key, value);
    var text = new StringWriter();
    try {
      one.store(text, null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString().lines().filter(line -> !line.startsWith("#")).findFirst().orElseThrow();
  }

  private static String required(Properties lines, String key) {
    String value = lines.getProperty(key);
    if (value == null) {
      throw new IllegalArgumentException("'" + key + "' is missing");
    }
    return value;
  }

  private static List<LocalNode> nodes(Properties lines) {
    List<LocalNode> nodes = new ArrayList<>();
    for (int i = 1; lines.containsKey(NODE + "n" + i); i++) {
      nodes.add(LocalNode.parse("n" + i, lines.getProperty(NODE + "n" + i)));
    }
    if (nodes.isEmpty()) {
      throw new IllegalArgumentException("'" + NODE + "n1' is missing");
    }
    return nodes;
  }

  private static Optional<RegionLayout> regions(Properties lines, List<LocalNode> nodes) {
    if (!lines.containsKey(REGION + "n1")) {
      return Optional.empty();
    }
    return Optional.of(
        new RegionLayout(
            nodes.stream().map(node -> required(lines, REGION + node.id())).toList(),
            Optional.ofNullable(lines.getProperty(ROUND_TRIP)).map(Duration::parse)));
  }

  private static Map<String, String> settings(Properties lines) {
    Map<String, String> settings = new TreeMap<>();
    for (String key : lines.stringPropertyNames()) {
      if (key.startsWith(SETTING)) {
        settings.put(key.substring(SETTING.length()), lines.getProperty(key));
      }
    }
    return NodeSettings.withCanonicalKeys(settings);
  }
}
