package io.capstan.client.shell.interactive;

import io.capstan.client.shell.interactive.Words.Word;
import java.util.ArrayList;
import java.util.List;
import org.jline.reader.CompletingParsedLine;
import org.jline.reader.EOFError;
import org.jline.reader.ParsedLine;
import org.jline.reader.Parser;

/** A JLine parser that finds word boundaries and detects incomplete input. */
final class LineParser implements Parser {
  @Override
  public ParsedLine parse(String line, int cursor, ParseContext context) {
    Words words = Words.of(line);
    if (context == ParseContext.ACCEPT_LINE && words.missing().isPresent()) {
      String missing = words.missing().get();
      throw new EOFError(-1, -1, "the line continues until " + missing, missing);
    }
    // An empty second line confirms that a bracket is the whole value.
    if (context == ParseContext.ACCEPT_LINE && words.mayOpenJson() && !line.endsWith("\n")) {
      throw new EOFError(-1, -1, "the line continues until the JSON ends", "json");
    }
    return Line.at(line, cursor, words.words());
  }

  @Override
  public boolean isEscapeChar(char ch) {
    return ch == '\\';
  }

  /**
   * A parsed line with the cursor inside a word or between words.
   *
   * @param words the unquoted words, with an empty word inserted if the cursor is between words
   * @param wordIndex the index of the word at the cursor
   * @param rawWordCursor the cursor's offset within that word as typed
   * @param rawWordLength the length of that word as typed
   */
  private record Line(
      String line,
      int cursor,
      List<String> words,
      int wordIndex,
      int rawWordCursor,
      int rawWordLength)
      implements CompletingParsedLine {

    static Line at(String line, int cursor, List<Word> words) {
      List<String> texts = new ArrayList<>(words.stream().map(Word::text).toList());
      int index = 0;
      while (index < words.size() && words.get(index).end() < cursor) {
        index++;
      }
      if (index < words.size() && words.get(index).start() <= cursor) {
        Word word = words.get(index);
        return new Line(
            line, cursor, texts, index, cursor - word.start(), word.end() - word.start());
      }
      texts.add(index, "");
      return new Line(line, cursor, texts, index, 0, 0);
    }

    @Override
    public String word() {
      return words.get(wordIndex);
    }

    @Override
    public int wordCursor() {
      return Math.min(rawWordCursor, word().length());
    }

    @Override
    public CharSequence escape(CharSequence candidate, boolean complete) {
      return Words.quoted(candidate.toString());
    }
  }
}
