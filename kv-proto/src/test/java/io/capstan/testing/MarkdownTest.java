package io.capstan.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class MarkdownTest {
  @Test
  void markupInPlainTextIsEscaped() {
    assertEquals(
        "a\\|b \\*.c &lt;d&gt; \\[e\\] \\{f\\} \\_g h_i &amp; &#126; \\\\ \\#",
        Markdown.text("a|b *.c <d> [e] {f} _g h_i &\n ~ \\ #"));
  }

  @Test
  void optionsVariablesAndUrlsBecomeCode() {
    assertEquals(
        "`a*<b>`, `--dry-run`, `$KV_HOME` or `http://host:1/a_b`.",
        Markdown.text("`a*<b>`, --dry-run, $KV_HOME or http://host:1/a_b."));
  }
}
