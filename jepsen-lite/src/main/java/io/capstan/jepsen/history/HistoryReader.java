package io.capstan.jepsen.history;

import io.capstan.jepsen.history.foreign.EdnForms;
import io.capstan.jepsen.history.foreign.JepsenEvents;
import io.capstan.jepsen.history.foreign.JsonForms;
import io.capstan.jepsen.history.foreign.LogForms;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;

/** A reader for histories in any {@link Format}. */
public final class HistoryReader {
  private static final int PREFIX_CHARS = 4096;

  private HistoryReader() {}

  /**
   * Reads a history, detecting its format.
   *
   * @throws MalformedHistoryException at the first malformed event
   */
  public static History read(Reader in) throws IOException {
    BufferedReader text = new BufferedReader(in, PREFIX_CHARS);
    return read(text, guess(text));
  }

  /**
   * Reads a history in the given format.
   *
   * @throws MalformedHistoryException at the first malformed event
   */
  public static History read(Reader in, Format format) throws IOException {
    return switch (format) {
      case CAPSTAN -> CapstanLines.read(in);
      case EDN -> JepsenEvents.of(new EdnForms(in));
      case JSON -> JepsenEvents.of(new JsonForms(in));
      case LOG -> JepsenEvents.of(new LogForms(in));
    };
  }

  /** Detects the format without consuming any input. */
  public static Format guess(BufferedReader text) throws IOException {
    return Format.of(peekPrefix(text));
  }

  private static String peekPrefix(BufferedReader text) throws IOException {
    char[] chars = new char[PREFIX_CHARS];
    text.mark(PREFIX_CHARS);
    int length = 0;
    for (int read = 0; read >= 0 && length < chars.length; length += Math.max(read, 0)) {
      read = text.read(chars, length, chars.length - length);
    }
    text.reset();
    return new String(chars, 0, length);
  }
}
