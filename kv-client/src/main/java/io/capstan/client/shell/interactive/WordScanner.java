package io.capstan.client.shell.interactive;

import io.capstan.client.shell.interactive.Words.Word;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A tokenizer that splits one input into {@link Words}. Single-use; not thread-safe. */
final class WordScanner {
  private static final String BLOCK = "\"\"\"";

  /** The word separators. Other whitespace, such as an ideographic space, is part of a word. */
  private static final String BLANKS = " \t\r\n";

  private final String input;
  private final List<Word> words = new ArrayList<>();
  private final StringBuilder text = new StringBuilder();
  private boolean mayOpenJson;
  private int at;
  private int start = -1;
  private Optional<String> missing = Optional.empty();

  WordScanner(String input) {
    this.input = input;
  }

  Words scan() {
    while (at < input.length()) {
      char c = input.charAt(at);
      if (BLANKS.indexOf(c) >= 0) {
        endWord();
        at++;
      } else if (c == '#' && start < 0 && words.isEmpty()) {
        skipComment();
      } else if ((c != '{' && c != '[') || !startsArgument() || !takeJson()) {
        takeFragment(c);
      }
    }
    endWord();
    return new Words(words, missing, mayOpenJson);
  }

  /** Consumes a JSON object or array as typed. Returns false if the word is something else. */
  private boolean takeJson() {
    JsonSpan json = JsonSpan.at(input, at).orElse(null);
    if (json == null || !isValue()) {
      return false;
    }
    String typed = input.substring(at, json.end()).replace("\\\n", "");
    if (!json.complete()) {
      if (!json.hasField() && !typed.strip().contains("\n")) {
        mayOpenJson |= typed.matches("(?s).*[\\[{,]\\s*");
        return false;
      }
      missing = Optional.of(typed.startsWith("{") ? "}" : "]");
    }
    start = start < 0 ? at : start;
    text.append(typed);
    at = json.end();
    return true;
  }

  private boolean startsArgument() {
    return start < 0 || (input.startsWith("--", start) && input.indexOf('=', start) == at - 1);
  }

  private boolean isValue() {
    List<String> before = new ArrayList<>(words.stream().map(Word::text).toList());
    if (start >= 0) {
      if (before.contains("--")) {
        return false;
      }
      before.add(input.substring(start, at - 1)); // the name in --name=
    }
    return ValuePositions.follows(before);
  }

  private void takeFragment(char c) {
    boolean continuesLine = c == '\\' && at + 1 < input.length() && input.charAt(at + 1) == '\n';
    if (continuesLine) {
      at += 2;
      return;
    }
    start = start < 0 ? at : start;
    switch (c) {
      case '\'' -> takeUntil("'", 1);
      case '"' -> takeDoubleQuoted();
      case '\\' -> takeEscaped();
      default -> {
        text.append(c);
        at++;
      }
    }
  }

  private void takeDoubleQuoted() {
    if (input.startsWith(BLOCK, at)) {
      takeBlock();
      return;
    }
    for (at++; at < input.length(); at++) {
      char c = input.charAt(at);
      if (c == '"') {
        at++;
        return;
      }
      if (c == '\\' && at + 1 < input.length()) {
        at++;
        text.append(unescaped(input.charAt(at)));
      } else {
        text.append(c);
      }
    }
    missing = Optional.of("\"");
  }

  private static String unescaped(char c) {
    return switch (c) {
      case 'n' -> "\n";
      case 't' -> "\t";
      case '"', '\\' -> String.valueOf(c);
      default -> "\\" + c;
    };
  }

  private void takeBlock() {
    int length = text.length();
    takeUntil(BLOCK, BLOCK.length());
    if (text.length() > length && text.charAt(length) == '\n') {
      text.deleteCharAt(length);
    }
    int last = text.length() - 1;
    if (missing.isEmpty() && last >= length && text.charAt(last) == '\n') {
      text.deleteCharAt(last);
    }
  }

  /** Consumes text literally up to the closing delimiter. */
  private void takeUntil(String closing, int openingLength) {
    int from = at + openingLength;
    int close = input.indexOf(closing, from);
    if (close < 0) {
      missing = Optional.of(closing);
      text.append(input, from, input.length());
      at = input.length();
    } else {
      text.append(input, from, close);
      at = close + closing.length();
    }
  }

  private void takeEscaped() {
    if (at + 1 == input.length()) {
      missing = Optional.of("\\");
      at++;
    } else {
      text.append(input.charAt(at + 1));
      at += 2;
    }
  }

  private void skipComment() {
    int end = input.indexOf('\n', at);
    at = end < 0 ? input.length() : end;
  }

  private void endWord() {
    if (start >= 0) {
      words.add(new Word(text.toString(), start, at));
      text.setLength(0);
      start = -1;
    }
  }
}
