package io.capstan.client.shell.bulk.input;

import io.capstan.client.shell.CommandFailed;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * An input file, normalized to uncompressed UTF-8 with {@code \n} line endings. A file already in
 * that form is read in place; any other is converted to a temporary copy. The conversion is
 * deterministic, so checkpoints remain valid across runs. Not thread-safe.
 */
public final class NormalizedInput implements Closeable {
  private static final int HEAD_BYTES = 4096;
  private static final int CHUNK_BYTES = 1 << 20;
  private static final char REPLACEMENT = '\uFFFD';

  /** Control characters allowed in text: tab, line and page breaks, and the DOS end-of-file. */
  private static final String TEXT_CONTROLS = "\t\n\013\f\r\032";

  private FileChannel channel;
  private int markBytes;
  private boolean isText = true;
  private final List<String> form = new ArrayList<>();

  private NormalizedInput(FileChannel channel) {
    this.channel = channel;
  }

  /** Opens a file, detecting the encoding if it is null. Throws a usage error for invalid text. */
  public static NormalizedInput open(Path file, @Nullable Encoding encoding) throws IOException {
    return open(FileChannel.open(file), encoding);
  }

  /** Opens a stream that can be read only once by copying it to a temporary file. */
  public static NormalizedInput copy(InputStream stream, @Nullable Encoding encoding)
      throws IOException {
    return open(temporary(stream::transferTo), encoding);
  }

  private static NormalizedInput open(FileChannel channel, @Nullable Encoding encoding)
      throws IOException {
    NormalizedInput normalized = new NormalizedInput(channel);
    try {
      normalized.decompress();
      if (encoding == null || encoding.charset() != null) {
        FileKind.requireText(normalized.head());
      }
      normalized.decode(encoding);
      return normalized;
    } catch (IOException | RuntimeException e) {
      normalized.close();
      throw e;
    }
  }

  public FileChannel channel() {
    return channel;
  }

  /** Returns the position where the text starts, after any byte-order mark. */
  public Position start() {
    return new Position(markBytes, 1);
  }

  /** Describes the file's original compression, encoding and line endings for the user. */
  public String form() {
    return String.join(", ", form);
  }

  private void decompress() throws IOException {
    byte[] head = head();
    if (head.length > 1 && head[0] == 0x1f && (head[1] & 0xff) == 0x8b) {
      try {
        InputStream gzip = new GZIPInputStream(input(0), CHUNK_BYTES);
        replace(copy -> gzip.transferTo(copy));
      } catch (EOFException | ZipException e) {
        throw CommandFailed.usage(
            "the gzip file is truncated or corrupt", "copy or download it again");
      }
      form.add("gzip");
    }
  }

  private void decode(@Nullable Encoding requested) throws IOException {
    byte[] head = head();
    Encoding encoding = requested == null ? Encoding.of(head) : requested.withMarkOf(head);
    Charset charset = encoding.charset();
    if (charset == null) {
      form.add("bytes");
      return;
    }
    int place = form.size();
    markBytes = encoding.markBytes();
    if (!encoding.isUtf8()) {
      transcode(charset);
    } else if (markBytes > 0) {
      form.add("byte-order mark");
    }
    if (checkText()) {
      replace(this::copyWithLineEnds);
      form.add("line ends \\r");
    }
    form.add(place, isText ? charset.toString() : "binary data");
  }

  private void transcode(Charset charset) throws IOException {
    CharsetDecoder strict =
        charset
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPORT)
            .onUnmappableCharacter(CodingErrorAction.REPORT);
    Reader text = new InputStreamReader(input(markBytes), strict);
    try {
      replace(copy -> {
        Writer utf8 = new OutputStreamWriter(copy, StandardCharsets.UTF_8);
        text.transferTo(utf8);
        utf8.flush();
      });
    } catch (CharacterCodingException e) {
      boolean unicode = charset.name().startsWith("UTF");
      throw CommandFailed.usage(
          "the file is not " + charset + (unicode ? ", or ends within a character" : ""),
          unicode
              ? "copy or download it again, or name its encoding with --encoding"
              : "give another one with --encoding: "
                  + Stream.of("windows-1252", "IBM850", "Shift_JIS", "MacRoman")
                      .filter(other -> !other.equalsIgnoreCase(charset.name()))
                      .collect(Collectors.joining(", ")));
    }
    markBytes = 0;
  }

  /**
   * Scans the whole file and validates it as UTF-8. Invalid UTF-8 that also contains control
   * characters is treated as binary and loaded unchanged, so that exports of binary values load.
   *
   * @return true if lines end with a bare {@code \r}
   * @throws CommandFailed if the file is text in another encoding; names the first invalid line
   */
  private boolean checkText() throws IOException {
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer bytes = ByteBuffer.allocate(CHUNK_BYTES);
    CharBuffer chars = CharBuffer.allocate(CHUNK_BYTES);
    CommandFailed invalidUtf8 = null;
    long[] controlCounts = new long[32];
    long offset = markBytes;
    for (boolean end = false; !end; bytes.compact()) {
      end = channel.read(bytes, offset + bytes.position()) < 0;
      bytes.flip();
      if (invalidUtf8 == null && decoder.decode(bytes, chars.clear(), end).isError()) {
        count(bytes, 0, bytes.position(), controlCounts);
        invalidUtf8 = notUtf8(Math.max(controlCounts['\n'], controlCounts['\r']) + 1, bytes);
        count(bytes, bytes.position(), bytes.limit(), controlCounts);
        bytes.position(bytes.limit());
      } else {
        bytes.position(invalidUtf8 == null ? bytes.position() : bytes.limit());
        count(bytes, 0, bytes.position(), controlCounts);
      }
      offset += bytes.position();
    }
    isText = invalidUtf8 == null || isText(controlCounts);
    if (invalidUtf8 != null && isText) {
      throw invalidUtf8;
    }
    return controlCounts['\n'] == 0 && controlCounts['\r'] > 0;
  }

  /** Adds the occurrences of each control character in the range to {@code controlCounts}. */
  private static void count(ByteBuffer bytes, int from, int to, long[] controlCounts) {
    for (int i = from; i < to; i++) {
      byte each = bytes.get(i);
      if (each >= 0 && each < controlCounts.length) {
        controlCounts[each]++;
      }
    }
  }

  private static boolean isText(long[] controlCounts) {
    return IntStream.range(0, controlCounts.length)
        .allMatch(control -> controlCounts[control] == 0 || TEXT_CONTROLS.indexOf(control) >= 0);
  }

  private static CommandFailed notUtf8(long line, ByteBuffer bytes) {
    int at = bytes.position();
    int from = at;
    while (from > 0 && at - from < 20 && bytes.get(from - 1) != '\n') {
      from--;
    }
    int to = at;
    while (to < bytes.limit() && to - at < 20 && bytes.get(to) != '\n' && bytes.get(to) != '\r') {
      to++;
    }
    byte[] around = new byte[to - from];
    bytes.get(from, around);
    return CommandFailed.usage(
        "line %d is not UTF-8: it has the byte %02x".formatted(line, bytes.get(at)),
        remedy(around) + "; --encoding bytes loads the bytes as they are");
  }

  /** Returns a hint for fixing text that contains an invalid UTF-8 byte. */
  private static String remedy(byte[] text) {
    String read = new String(text, StandardCharsets.UTF_8);
    if (read.chars().anyMatch(c -> c > 0x7f && c != REPLACEMENT)) {
      return "the text around it is UTF-8, \"" + read + "\": fix this byte";
    }
    String likely = decodes(text, "windows-1252") ? "windows-1252" : "IBM850";
    return "in %1$s it reads \"%2$s\": if that is right, give --encoding %1$s, otherwise another, such as Shift_JIS"
        .formatted(likely, new String(text, Charset.forName(likely)));
  }

  private static boolean decodes(byte[] text, String charset) {
    try {
      Charset.forName(charset).newDecoder().decode(ByteBuffer.wrap(text));
      return true;
    } catch (CharacterCodingException e) {
      return false;
    }
  }

  private void copyWithLineEnds(OutputStream copy) throws IOException {
    InputStream text = input(0);
    byte[] chunk = new byte[CHUNK_BYTES];
    for (int read = text.read(chunk); read >= 0; read = text.read(chunk)) {
      for (int i = 0; i < read; i++) {
        chunk[i] = chunk[i] == '\r' ? (byte) '\n' : chunk[i];
      }
      copy.write(chunk, 0, read);
    }
  }

  private interface Writing {
    void to(OutputStream copy) throws IOException;
  }

  /** Replaces the current channel with a temporary file filled by {@code writing}. */
  private void replace(Writing writing) throws IOException {
    FileChannel copy = temporary(writing);
    channel.close();
    channel = copy;
  }

  /** Creates and fills a temporary file that is deleted on close. */
  private static FileChannel temporary(Writing writing) throws IOException {
    FileChannel copy = TemporaryFile.open();
    try {
      writing.to(Channels.newOutputStream(copy));
      return copy;
    } catch (IOException | RuntimeException e) {
      copy.close();
      throw e;
    }
  }

  private byte[] head() throws IOException {
    ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
    int read = 0;
    while (read >= 0 && head.hasRemaining()) {
      read = channel.read(head, head.position());
    }
    byte[] bytes = new byte[head.flip().remaining()];
    head.get(bytes);
    return bytes;
  }

  private InputStream input(long from) throws IOException {
    return Channels.newInputStream(channel.position(from));
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
