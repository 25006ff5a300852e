package io.capstan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.testing.GeneratedPage;
import io.capstan.testing.Markdown;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(GeneratedPage.TAG)
class ConfigurationPageTest {
  private static final String INTRODUCTION =
      """
      # Configuration

      This page lists every setting of a node. Only `node-id` and `cluster-id` are required, together with `initial-nodes` for a
      new cluster or `join` for an existing one. [A first deployment](../start/first-deployment.md) shows a complete configuration.

      A node reads its settings once, when it starts, so a lasting change needs a restart. The settings marked *live* can also be
      [overridden for a while](../operations/live-settings.md) without one. You can give a setting in three ways. If you
      use more than one, the first in this list wins:

      1. A command-line flag: `--raft-port=7500` or `--raft-port 7500`
      2. An environment variable: `CAPSTAN_RAFT_PORT=7500`
      3. A line in the file `capstan.properties`: `raft-port=7500`

      The node looks for that file in its working directory. To name another file, use `--config=FILE` or `CAPSTAN_CONFIG=FILE`.
      A node refuses to start if a flag, a variable or a line names an unknown setting.

      [Writing a configuration](../operations/config-files.md) covers comments, quotes and units, and how to validate the result
      with `kv server --check`. The [glossary](glossary.md) defines terms such as *shard*, *hint* and *tombstone*. A default of `auto`
      means that the node derives the value from its memory, disk or other settings.

      """;

  private static final String LIVE =
      "[`kv admin setting`](../operations/live-settings.md) overrides it without a restart.";

  /** The commands and the names of settings in a description. One-word names are ordinary words. */
  private static final Pattern CODE =
      Pattern.compile(
          Settings.all()
              .map(Setting::key)
              .filter(key -> key.contains("-"))
              .collect(
                  Collectors.joining(
                      "|", "\\b(kv (admin )?[a-z]+( rejoin| policy| dev)?|", ")(?![\\w-])")));

  @Test
  void thePageListsEverySettingAndRelation() {
    StringBuilder page = new StringBuilder(INTRODUCTION);
    Settings.SECTIONS.forEach(section -> append(page, section));
    GeneratedPage.check("configuration.md", page.toString());
  }

  @Test
  void helpListsEverySettingWithItsDefault() {
    String help = Help.text();
    Settings.all().forEach(setting -> assertTrue(help.contains("  " + setting.flag() + "=")));
    assertTrue(help.contains("--port=7400  (1 to 65535)"), help);
    assertTrue(help.contains("--node-id=… (required)"), help);
  }

  @Test
  void helpIsWantedOnlyWhenAskedFor() {
    assertTrue(Help.isWanted(List.of("--port=1", "--help")));
    assertTrue(Help.isWanted(List.of("-h")));
    assertTrue(!Help.isWanted(List.of("--port=1")));
  }

  @Test
  void noTwoSettingsShareAKeyOrAVariable() {
    long settings = Settings.all().count();
    Set<String> variables = Settings.all().map(Setting::variable).collect(Collectors.toSet());
    assertEquals(settings, variables.size());
    Settings.all()
        .forEach(s -> assertEquals(Optional.of(s.key()), Setting.keyOfVariable(s.variable())));
  }

  private static void append(StringBuilder page, Section section) {
    page.append(Markdown.heading(2, section.title()));
    if (!section.relations().isEmpty()) {
      page.append("A node starts only if its settings meet these conditions:\n\n");
      section.relations().forEach(relation -> append(page, relation));
      page.append('\n');
    }
    section.settings().forEach(setting -> append(page, setting));
  }

  private static void append(StringBuilder page, Setting<?> setting) {
    String text = setting.defaultText();
    String byDefault =
        text == null ? "none; you must set it" : text.isEmpty() ? "none" : "`" + text + "`";
    page.append(Markdown.heading(3, setting.key()))
        .append(Markdown.paragraph(Markdown.sentence(withCode(setting.doc()))))
        .append(Markdown.item("Default", byDefault))
        .append(Markdown.item("Allowed", Markdown.text(setting.type().allowed())))
        .append(Markdown.item("Why this default", Markdown.text(withCode(setting.reason())) + "."))
        .append(Settings.LIVE.contains(setting) ? Markdown.item("Live", LIVE) : "")
        .append('\n');
  }

  private static void append(StringBuilder page, Relation<?> relation) {
    page.append(
        "- `%s` is less than `%s`. %s\n"
            .formatted(
                relation.smaller().key(),
                relation.larger().key(),
                Markdown.sentence(relation.reason())));
  }

  private static String withCode(String phrase) {
    return CODE.matcher(phrase).replaceAll("`$0`");
  }
}
