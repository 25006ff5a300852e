package io.capstan.jepsen.history;

import java.util.regex.Pattern;

/** A history file format. */
public enum Format {
  /** The JSON lines written by {@link HistoryWriter}. */
  CAPSTAN("capstan"),
  /** The EDN of Jepsen and Knossos: maps, either concatenated or in one vector. */
  EDN("edn"),
  /** The JSON equivalent of EDN, including jepsen-in-java's lines with upper-case keywords. */
  JSON("json"),
  /** Jepsen's log or text history, with columns for process, type, function and value. */
  LOG("log");

  private static final Pattern COLUMNS = Pattern.compile("^:?\\w+\\s+:(invoke|info)\\s");

  private final String word;

  Format(String word) {
    this.word = word;
  }

  /** Returns the name used on the command line. */
  public String word() {
    return word;
  }

  /** Detects the format from the beginning of a file. Returns EDN if that is inconclusive. */
  public static Format of(String prefix) {
    String text = prefix.stripLeading();
    boolean structured = !text.isEmpty() && "{[(;#".indexOf(text.charAt(0)) >= 0;
    if (!structured && (text.contains("jepsen.util") || COLUMNS.matcher(text).find())) {
      return LOG;
    }
    if (text.startsWith("{") && text.contains("\"nanos\"")) {
      return CAPSTAN;
    }
    String inner = text.startsWith("[") ? text.substring(1).stripLeading() : text;
    boolean quoted = inner.startsWith("{") && inner.substring(1).stripLeading().startsWith("\"");
    return quoted ? JSON : EDN;
  }
}
