package io.capstan.jepsen.run;

import io.capstan.client.shell.output.JsonBinding;
import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.history.Position;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.io.Writer;

/** Reads and writes the files of a run directory that hold one indented JSON object. */
final class RunJson {
  private RunJson() {}

  static <T extends Record> void write(JsonBinding<T> binding, T value, Writer out)
      throws IOException {
    out.write(binding.write(value, /* indent= */ true) + "\n");
  }

  static <T extends Record> T read(JsonBinding<T> binding, Reader in) throws IOException {
    StringWriter text = new StringWriter();
    in.transferTo(text);
    try {
      return binding.read(text.toString());
    } catch (JsonBinding.MalformedException e) {
      var at =
          new Position(
              Math.max(1, e.location().getLineNr()), Math.max(1, e.location().getColumnNr()));
      throw new MalformedHistoryException(at, String.valueOf(e.getMessage()));
    }
  }
}
