package io.capstan.server.config;

import static java.util.Objects.requireNonNull;

import io.capstan.server.config.Values.Given;
import io.capstan.util.SettingText;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The step that chooses between the intended and the literal reading of each value.
 *
 * <p>A new node refuses an unclear value. A node with data may have run with that value under
 * release 1 or 2, so it keeps the literal reading and warns. No value changes its meaning between a
 * node's first and second start.
 */
record Interpreter(PathSettings paths, Consumer<String> warnings) {
  private static final Set<String> HOSTS = Set.of("listen", "advertise");
  private static final Set<String> ADDRESS_LISTS = Set.of("initial-nodes", "join");
  private static final Pattern ITEM_AFTER_SEMICOLON =
      Pattern.compile(";\\s*([^\\s;,=:]*[=:][^\\s;,]+)");

  Map<String, Given> interpret(Map<String, RawSetting> values) {
    Map<String, Given> given = new HashMap<>();
    RawSetting written = values.get(NodeConfig.DIRECTORY.key());
    Given directory =
        written == null ? Values.defaultOf(NodeConfig.DIRECTORY) : paths.directory(written);
    given.put(NodeConfig.DIRECTORY.key(), directory);
    boolean hasData = paths.hasData(directory.text());
    values.forEach(
        (key, value) -> given.computeIfAbsent(key, unused -> interpret(key, value, hasData)));
    return given;
  }

  private Given interpret(String key, RawSetting written, boolean hasData) {
    Setting<?> setting = requireNonNull(Settings.byKey().get(key));
    if (setting.type().name().equals(ValueTypes.path().name())) {
      return paths.file(written);
    }
    SettingText text = written.text();
    Optional<String> problem = text.problem().or(() -> problem(setting, text));
    if (problem.isEmpty()) {
      return written.intended();
    }
    if (!hasData || !setting.type().accepts(text.literal())) {
      throw written.refusal(problem.get());
    }
    warnings.accept(
        "%s: %s. Keeping the literal value [%s], because this node has data."
            .formatted(written.origin(), problem.get(), text.literal()));
    return written.literal();
  }

  /** Returns true if a comment that starts with a semicolon reads as the next item of a list. */
  private static boolean continuesAfterSemicolon(Setting<?> setting, SettingText text) {
    Matcher item = ITEM_AFTER_SEMICOLON.matcher(text.comment());
    return !text.quoted()
        && item.lookingAt()
        && setting.type().accepts(text.value() + "," + item.group(1));
  }

  /** Finds mistakes in the settings whose types accept almost any text. */
  private static Optional<String> problem(Setting<?> setting, SettingText text) {
    String key = setting.key();
    if (continuesAfterSemicolon(setting, text)) {
      return Optional.of("separate the items with commas; a semicolon starts a comment");
    }
    if (HOSTS.contains(key) && text.value().matches("([^:]*|\\[.*]):\\d*|.*[/,<>].*|%.*")) {
      return Optional.of("give one host name or IP address, without a scheme or port");
    }
    if (ADDRESS_LISTS.contains(key) && text.value().contains("://")) {
      return Optional.of("write each address as host:port, without a scheme such as http://");
    }
    if (HOSTS.contains(key) || ADDRESS_LISTS.contains(key)) {
      return ValueType.syntaxMistake(text.value());
    }
    if (key.equals("limit-keyspace-rates")
        && !text.comment().isEmpty()
        && setting.type().accepts(text.literal())) {
      return Optional.of("the comment may be part of the list; move it to its own line");
    }
    return Optional.empty();
  }
}
