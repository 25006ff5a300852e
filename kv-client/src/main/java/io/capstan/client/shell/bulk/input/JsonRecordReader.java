package io.capstan.client.shell.bulk.input;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.capstan.client.shell.CommandFailed;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A streaming reader of concatenated JSON documents that holds one record in memory. The records
 * are the documents, or the elements of those that are arrays. Given a path, each of those is
 * instead a page, whose member at that path is a record or an array of records.
 *
 * <p>A malformed top-level record that starts a line is returned with its problem, as in JSON
 * Lines. Any other syntax error hides where the next record starts, and throws a usage error. Not
 * thread-safe.
 */
public final class JsonRecordReader implements Records {
  private static final String TRUNCATED = "the file is truncated: it ends within a JSON document";

  /** The members by which etcd, DynamoDB and the AWS CLI announce another page. */
  private static final Set<String> CONTINUATIONS = Set.of("more", "LastEvaluatedKey", "NextToken");

  private final FileChannel file;
  private final TextCursor cursor;
  private final @Nullable String path;

  /** The rest of the path within each open object of the page, innermost first. */
  private final ArrayDeque<String> remainingPaths = new ArrayDeque<>();

  private @Nullable JsonParser document;
  private long documentOffset;
  private boolean inRecords;
  private boolean pageIsValid;
  private Optional<String> continuation = Optional.empty();

  /** Creates a reader. {@code start} must be outside any document. */
  public JsonRecordReader(FileChannel file, Position start, @Nullable String path)
      throws IOException {
    this.file = file;
    this.cursor = new TextCursor(file, start);
    this.path = path;
  }

  /** Returns the member, if any, by which the latest page announced another. */
  public Optional<String> continuation() {
    return continuation;
  }

  @Override
  public @Nullable TextRecord next() throws IOException {
    try {
      TextRecord record = null;
      while (record == null && (document != null || hasDocument())) {
        record = document == null ? openDocument() : step(document);
      }
      return record;
    } catch (JsonProcessingException e) {
      boolean truncated = isTruncation(e);
      cursor.advanceTo(offsetOf(e));
      throw truncated
          ? failure(TRUNCATED, "export, copy or download it again")
          : failure(JsonSyntax.describe(e), "correct the file at that position");
    }
  }

  private boolean hasDocument() throws IOException {
    cursor.skipSpace();
    return cursor.peek() != ByteWindow.END;
  }

  /** Starts the next document, and returns it if it is itself a record. */
  private @Nullable TextRecord openDocument() throws IOException {
    documentOffset = cursor.position().offset();
    if (path == null && cursor.peek() != '[') {
      return topLevelRecord();
    }
    document = JsonSyntax.lenient(file, documentOffset);
    if (cursor.peek() == '[') {
      document.nextToken();
      inRecords = path == null;
    }
    return null;
  }

  private TextRecord topLevelRecord() throws IOException {
    if (cursor.peek() != '{') {
      return skipMalformed("bad JSON: expected an object or an array");
    }
    try (JsonParser parser = JsonSyntax.lenient(file, documentOffset)) {
      parser.nextToken();
      return record(parser);
    } catch (JsonProcessingException e) {
      if (!cursor.startsLine()) {
        throw e;
      }
      return skipMalformed(isTruncation(e) ? TRUNCATED : JsonSyntax.describe(e));
    }
  }

  /** Skips to the next line that starts a document and is not indented further than this one. */
  private TextRecord skipMalformed(String problem) throws IOException {
    if (!cursor.startsLine()) {
      throw failure(problem, "correct the file at that position");
    }
    long first = cursor.position().line();
    long column = cursor.column();
    long last;
    do {
      last = cursor.position().line();
      cursor.skipLine();
    } while (hasDocument() && (cursor.column() > column || !startsDocument()));
    return TextRecord.malformed(
        first,
        cursor.position(),
        last == first ? problem : problem + " (through line " + last + ")");
  }

  /** Returns true at an object or array that is not followed by a comma or closing bracket. */
  private boolean startsDocument() throws IOException {
    if ("{[".indexOf(cursor.peek()) < 0) {
      return false;
    }
    long start = cursor.position().offset();
    try (JsonParser parser = JsonSyntax.lenient(file, start)) {
      parser.nextToken();
      long end = start + parser.skipChildren().currentLocation().getByteOffset();
      var after = new TextCursor(file, new Position(end, cursor.position().line()));
      after.skipSpace();
      return ",]}".indexOf(after.peek()) < 0;
    } catch (JsonProcessingException e) {
      // A malformed object is rejected in turn, but an array would yield its first elements.
      return cursor.peek() == '{';
    }
  }

  /** Consumes a token or a value of the open document, and returns it if it is a record. */
  private @Nullable TextRecord step(JsonParser parser) throws IOException {
    JsonToken token = parser.nextToken();
    if (token == JsonToken.FIELD_NAME) {
      return member(parser);
    } else if (token != null && token.isStructEnd()) {
      leave(parser);
    } else if (inRecords || path == null) {
      return record(parser);
    } else {
      openPage(parser, path);
    }
    return null;
  }

  private void openPage(JsonParser parser, String records) throws IOException {
    cursor.advanceTo(tokenOffset(parser));
    if (!parser.hasToken(JsonToken.START_OBJECT)) {
      throw missingRecords();
    }
    remainingPaths.push(records);
    pageIsValid = false;
    continuation = Optional.empty();
  }

  private @Nullable TextRecord member(JsonParser parser) throws IOException {
    String name = parser.currentName();
    JsonToken value = parser.nextToken();
    String remaining = remainingPaths.element();
    if (remaining.equals(name)) {
      pageIsValid = true;
      inRecords = value == JsonToken.START_ARRAY;
      return inRecords || value == JsonToken.VALUE_NULL ? null : record(parser);
    }
    if (value == JsonToken.START_OBJECT && remaining.startsWith(name + ".")) {
      remainingPaths.push(remaining.substring(name.length() + 1));
    } else {
      skipMetadata(name, parser);
    }
    return null;
  }

  private void skipMetadata(String name, JsonParser parser) throws IOException {
    // etcd omits the array of an empty range.
    pageIsValid |= name.equals("header") && "kvs".equals(path);
    boolean set =
        name.equals("more")
            ? parser.hasToken(JsonToken.VALUE_TRUE)
            : !parser.hasToken(JsonToken.VALUE_NULL);
    if (set && CONTINUATIONS.contains(name) && parser.getTextLength() > 0) {
      continuation = Optional.of(name);
    }
    parser.skipChildren();
  }

  private void leave(JsonParser parser) throws IOException {
    inRecords = false;
    if (parser.hasToken(JsonToken.END_OBJECT)) {
      remainingPaths.pop();
      if (remainingPaths.isEmpty() && !pageIsValid) {
        throw missingRecords();
      }
    }
    if (parser.getParsingContext().inRoot()) {
      cursor.advanceTo(endOffset(parser));
      parser.close();
      document = null;
    }
  }

  /** Returns the parser's current value. Leaves the cursor unchanged if the value is malformed. */
  private TextRecord record(JsonParser parser) throws IOException {
    long from = tokenOffset(parser);
    boolean object = parser.hasToken(JsonToken.START_OBJECT);
    long to = endOffset(parser.skipChildren());
    cursor.advanceTo(from);
    long line = cursor.position().line();
    long column = cursor.column();
    String problem =
        !object
            ? "the record is not a JSON object"
            : to - from > RecordReader.RECORD_BYTES_MAX ? RecordReader.TOO_LONG : "";
    byte[] text = problem.isEmpty() ? cursor.copy((int) (to - from)) : new byte[0];
    cursor.advanceTo(to);
    return new TextRecord(line, column, cursor.position(), text, List.of(), problem);
  }

  private long tokenOffset(JsonParser parser) {
    return documentOffset + parser.currentTokenLocation().getByteOffset();
  }

  private long endOffset(JsonParser parser) {
    return documentOffset + parser.currentLocation().getByteOffset();
  }

  private long offsetOf(JsonProcessingException error) {
    return documentOffset + (error.getLocation() == null ? 0 : error.getLocation().getByteOffset());
  }

  /** Jackson has no single exception for this: it reports a cut literal as an unknown token. */
  private boolean isTruncation(JsonProcessingException error) throws IOException {
    if (error.getOriginalMessage().contains("end-of-input")) {
      return true;
    }
    var rest = new ByteWindow(file, Math.min(offsetOf(error), file.size() - 1));
    int ahead = 0;
    while (ahead < "false".length() && "truefalsn0123456789E+-.".indexOf(rest.at(ahead)) >= 0) {
      ahead++;
    }
    return rest.at(ahead) == ByteWindow.END;
  }

  private CommandFailed missingRecords() {
    return failure(
        "the document has no member \"" + path + "\"",
        "check whether the export failed there, or name the member that holds the records with --records");
  }

  private CommandFailed failure(String problem, String hint) {
    return CommandFailed.usage(
        "line " + cursor.position().line() + ", column " + cursor.column() + ": " + problem, hint);
  }
}
