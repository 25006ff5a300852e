package io.capstan.jepsen.history.foreign;

import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.history.Position;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A reader of Jepsen log lines such as {@code INFO jepsen.util - 3 :invoke :cas [1 2]}, and of
 * Jepsen's text history, which omits the logger prefix. Lines from other loggers or from
 * non-numeric processes are skipped. Not thread-safe.
 */
public final class LogForms implements Forms {
  private static final Pattern HEADER =
      Pattern.compile("jepsen\\.util(\\s+-)?\\s+|^(?=\\d+\\s+:(invoke|ok|fail|info)\\s)");

  private static final Pattern NEMESIS = Pattern.compile("(^|jepsen\\.util(\\s+-)?\\s+):\\w.*");

  /** A complete line of any logger. Other lines are errors, so that truncation is detected. */
  private static final Pattern OTHER =
      Pattern.compile("^.*(TRACE|DEBUG|INFO|WARN|ERROR)\\b.* - .*");

  private static final String[] COLUMNS = {"process", "type", "f", "value"};

  private final BufferedReader lines;
  private long number;

  public LogForms(Reader in) {
    lines = new BufferedReader(in);
  }

  @Override
  public @Nullable Form next() throws IOException {
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      number++;
      Matcher header = HEADER.matcher(line);
      boolean nemesis = NEMESIS.matcher(line).find();
      if (!nemesis && header.find()) {
        return new Form(new Position(number, 1), columns(line, header.end()));
      }
      if (!nemesis && !line.isBlank() && !OTHER.matcher(line).matches()) {
        throw new MalformedHistoryException(new Position(number, 1), "not a Jepsen log line");
      }
    }
    return null;
  }

  private Datum columns(String line, int from) throws IOException {
    EdnReader reader = new EdnReader(new StringReader(line.substring(from)));
    Map<String, Datum> fields = new HashMap<>();
    try {
      for (String column : COLUMNS) {
        fields.put(column, reader.read());
      }
    } catch (MalformedHistoryException e) {
      Position at = new Position(number, from + e.position().column());
      throw new MalformedHistoryException(at, e.problem());
    }
    return new Datum.Table(fields);
  }
}
