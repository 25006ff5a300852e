package io.capstan.jepsen.history.foreign;

import io.capstan.jepsen.history.Position;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import org.jspecify.annotations.Nullable;

/** A reader of EDN maps, concatenated or enclosed in one vector or list. Not thread-safe. */
public final class EdnForms implements Forms {
  private final EdnText text;
  private final EdnReader reader;

  /** The closing delimiter of the enclosing sequence, or 0 if there is none left to read. */
  private int close;

  private Position opened = new Position(1, 1);
  private boolean started;

  public EdnForms(Reader in) {
    text = new EdnText(new BufferedReader(in));
    reader = new EdnReader(text);
  }

  @Override
  public @Nullable Form next() throws IOException {
    if (!started) {
      started = true;
      open();
    }
    int c = reader.skipDiscarded();
    if (close != 0 && c == close) {
      text.read();
      close = 0;
      c = reader.skipDiscarded();
      if (c != EdnText.END) {
        throw text.malformedAt(text.position(), "unexpected content after the end of the history");
      }
    }
    if (c == EdnText.END && close == 0) {
      return null;
    } else if (c == EdnText.END) {
      throw text.malformedAt(
          text.position(), "unexpected end of input in the sequence that opens at " + opened);
    }
    Position start = text.position();
    return new Form(start, reader.read());
  }

  private void open() throws IOException {
    int c = reader.skipDiscarded();
    if (c == '[' || c == '(') {
      opened = text.position();
      text.read();
      close = c == '[' ? ']' : ')';
    }
  }
}
