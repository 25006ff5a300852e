package io.capstan.client.shell.interactive;

import java.time.Duration;
import java.util.List;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import org.jspecify.annotations.Nullable;

/** An adapter from {@link Completions} to JLine. */
final class LineCompleter implements Completer {
  private static final Duration NAMES_WAIT = Duration.ofMillis(300);

  private final Shell shell;
  private @Nullable Completions completions;

  LineCompleter(Shell shell) {
    this.shell = shell;
  }

  @Override
  public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
    List<String> before = line.words().subList(0, line.wordIndex());
    String prefix = line.word().substring(0, line.wordCursor());
    for (Completions.Candidate candidate : completions().after(before, prefix)) {
      candidates.add(
          new Candidate(
              candidate.text(),
              candidate.text(),
              null,
              candidate.description().isEmpty() ? null : candidate.description(),
              null,
              null,
              candidate.complete()));
    }
  }

  /** Returns the completions, created lazily because they require building every command. */
  private Completions completions() {
    if (completions == null) {
      completions =
          new Completions(shell.everyCommand(), () -> shell.connection().recentView(NAMES_WAIT));
    }
    return completions;
  }
}
