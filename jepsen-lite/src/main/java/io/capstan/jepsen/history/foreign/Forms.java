package io.capstan.jepsen.history.foreign;

import io.capstan.jepsen.history.Position;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A stream of parsed but uninterpreted events from a file. */
public interface Forms {
  /**
   * Reads the next form.
   *
   * @return the form, or null at the end of the input
   * @throws io.capstan.jepsen.history.MalformedHistoryException on a syntax error
   */
  @Nullable Form next() throws IOException;

  /** The raw fields of an event and its position in the file. */
  record Form(Position position, Datum datum) {}
}
