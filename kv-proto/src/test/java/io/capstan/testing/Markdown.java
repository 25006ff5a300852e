package io.capstan.testing;

import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Markdown for generated pages, in the subset that GitHub and MkDocs render alike. */
public final class Markdown {
  /** Code spans, options, variables and URLs become code. Other markup characters are escaped. */
  private static final Pattern SPECIAL =
      Pattern.compile(
          "`[^`]+`|(?<![\\w-])--[a-z][\\w-]*|\\$[A-Z_]+[/\\w]*|https?://([^\\s,;)]*[^\\s,;).])?"
              + "|[\\\\`*\\[\\]{}|<>&~#$]|(?<!\\p{Alnum})_|_(?!\\p{Alnum})");

  private Markdown() {}

  /** Returns one line that displays the plain text unchanged, apart from its code spans. */
  public static String text(String plain) {
    return SPECIAL
        .matcher(plain.strip().replaceAll("\\s+", " "))
        .replaceAll(match -> Matcher.quoteReplacement(escape(match)));
  }

  /** Like {@link #text}, but starts with a capital letter and ends with a period. */
  public static String sentence(String phrase) {
    return text(Character.toUpperCase(phrase.charAt(0)) + phrase.substring(1) + ".");
  }

  /** Returns a heading, followed by a blank line like every block. */
  public static String heading(int level, String plain) {
    return "#".repeat(level) + " " + text(plain) + "\n\n";
  }

  /** Returns a paragraph, or nothing if the Markdown is empty. */
  public static String paragraph(String markdown) {
    return markdown.isBlank() ? "" : markdown.strip() + "\n\n";
  }

  /** Returns a fenced block, or nothing if the text is blank. */
  public static String verbatim(String plain) {
    String lines = plain.replaceAll("(?m) +$", "").replaceAll("\\A\\n+|\\n+\\z", "");
    return lines.isEmpty() ? "" : "```text\n" + lines + "\n```\n\n";
  }

  /** Returns a list item with a term and its description, which may be empty. */
  public static String item(String term, String markdown) {
    return "- " + term + (markdown.isBlank() ? "" : ": " + markdown.strip()) + "\n";
  }

  /** Returns the fragment, with its {@code #}, that links to a heading. */
  public static String anchor(String heading) {
    return "#" + heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
  }

  private static String escape(MatchResult match) {
    String found = match.group();
    if (found.length() > 1) {
      return found.startsWith("`") ? found : "`" + found + "`";
    }
    return switch (found) {
      case "<" -> "&lt;";
      case ">" -> "&gt;";
      case "&" -> "&amp;";
      case "~", "$" -> "&#" + (int) found.charAt(0) + ";"; // MkDocs would show a backslash
      default -> "\\" + found;
    };
  }
}
