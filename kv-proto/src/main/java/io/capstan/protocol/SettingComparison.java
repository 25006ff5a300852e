package io.capstan.protocol;

import io.capstan.v1.EffectiveSetting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The values of one setting across the nodes that report it.
 *
 * @param byNode sorted by node id. A node whose release lacks the setting is absent
 */
public record SettingComparison(String name, Map<String, EffectiveSetting> byNode) {
  /** The source of a setting that the operator has not set. */
  public static final String DEFAULT = "default";

  /** The source of a temporary value. */
  public static final String OVERRIDE = "override";

  /** The settings that describe a node's place, addresses and files, or how it first started. */
  public static final Set<String> PER_NODE =
      Set.of(
          "node-id",
          "directory",
          "region",
          "zone",
          "weight",
          "initial-nodes",
          "join",
          "rejoin",
          "discovery",
          "bootstrap",
          "strong-shards",
          "replication",
          "listen",
          "advertise",
          "port",
          "raft-port",
          "admin-port",
          "etcd-port",
          "http-allowed-hosts",
          "playground-nodes",
          "playground-links",
          "tls-ca",
          "tls-cert",
          "tls-key",
          "tls-key-password-file",
          "tls-crl",
          "eventual-accept-loss");

  /** The nodes that have the same value. */
  public record Group(String value, List<String> nodes) {}

  /** Compares the settings that the nodes report, by node id. The result is sorted by name. */
  public static List<SettingComparison> of(Map<String, List<EffectiveSetting>> reports) {
    Map<String, Map<String, EffectiveSetting>> byName = new TreeMap<>();
    reports.forEach((node, settings) -> {
      for (EffectiveSetting setting : settings) {
        byName.computeIfAbsent(setting.getName(), name -> new TreeMap<>()).put(node, setting);
      }
    });
    return byName.entrySet().stream()
        .map(entry -> new SettingComparison(entry.getKey(), entry.getValue()))
        .toList();
  }

  /** Returns true if nodes are expected to have different values. */
  public boolean isPerNode() {
    return PER_NODE.contains(name);
  }

  /** Returns true if the values in effect differ although they are expected to be equal. */
  public boolean differs() {
    return !isPerNode() && groups().size() > 1;
  }

  /** Like {@link #differs}, but for the values that remain once all overrides have ended. */
  public boolean differsAsConfigured() {
    return !isPerNode() && configuredGroups().size() > 1;
  }

  /** Returns the ids of the nodes that have an override. */
  public List<String> overriddenOn() {
    return byNode.entrySet().stream()
        .filter(entry -> isOverride(entry.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns false if all nodes use the same default. */
  public boolean isNotable() {
    return differs() || byNode.values().stream().anyMatch(s -> !s.getSource().equals(DEFAULT));
  }

  /** Groups the nodes by the value in effect, the largest group first. */
  public List<Group> groups() {
    return groupBy(EffectiveSetting::getValue);
  }

  /** Groups the nodes by their value without overrides, the largest group first. */
  public List<Group> configuredGroups() {
    return groupBy(each -> isOverride(each) ? each.getConfiguredValue() : each.getValue());
  }

  public static boolean isOverride(EffectiveSetting setting) {
    return setting.getSource().equals(OVERRIDE);
  }

  private List<Group> groupBy(Function<EffectiveSetting, String> value) {
    Map<String, List<String>> nodes = new LinkedHashMap<>();
    byNode.forEach((node, setting) ->
        nodes.computeIfAbsent(value.apply(setting), key -> new ArrayList<>()).add(node));
    return nodes.entrySet().stream()
        .map(entry -> new Group(entry.getKey(), List.copyOf(entry.getValue())))
        .sorted(Comparator.comparingInt(group -> -group.nodes().size()))
        .toList();
  }
}
