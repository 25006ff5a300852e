package io.capstan.client.shell.bulk.input;

import io.capstan.client.shell.CommandFailed;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.stream.Stream;

/** File types that cannot be loaded as rows, detected by signature regardless of the file name. */
public enum FileKind {
  ZIP(
      "pk\u0003\u0004",
      "a zip archive, or a workbook such as .xlsx or .ods",
      Remedy.UNPACK_OR_SAVE),
  OLD_WORKBOOK("\u00f0\u00ef\u0011\u00e0", "a workbook such as .xls", "save it as csv"),
  BZIP2("bzh91ay&sy", "compressed with bzip2", Remedy.UNPACK),
  XZ("\u00fd7zxz\u0000", "compressed with xz", Remedy.UNPACK),
  ZSTD("(\u00b5/\u00fd", "compressed with zstd", Remedy.UNPACK),
  SEVEN_ZIP("7z\u00bc\u00af'\u001c", "a 7z archive", Remedy.UNPACK),
  GZIP("\u001f\u008b\u0008", "compressed twice", Remedy.UNPACK),
  PAGE("<!doctype html", "a web page", Remedy.LOOK),
  PAGE_WITHOUT_A_TYPE("<html", "a web page", Remedy.LOOK),
  PDF("%pdf-", "a PDF document", "save its table as csv");

  private static final int HEAD_BYTES_MAX = 100;

  /** The file signature, as lowercase ISO-8859-1 characters. */
  private final String signature;

  private final String text;
  private final String remedy;

  FileKind(String signature, String text, String remedy) {
    this.signature = signature;
    this.text = text;
    this.remedy = remedy;
  }

  /** A separate class, because enum constants cannot reference later static fields. */
  private static final class Remedy {
    static final String UNPACK = "unpack it first";
    static final String LOOK = "look at it: it may say why the download failed";
    static final String UNPACK_OR_SAVE = "unpack it, or save it as csv";
  }

  /** Throws a usage error if the first bytes of a file match any of the signatures. */
  static void requireText(byte[] head) {
    for (FileKind kind : values()) {
      if (kind.matches(head)) {
        throw CommandFailed.usage(
            "the file is " + kind.text, kind.remedy + "; --encoding bytes loads it as it is");
      }
    }
  }

  /** Returns true if a file that starts with these bytes would match any of the signatures. */
  public static boolean isAny(byte[] head) {
    return Stream.of(values()).anyMatch(kind -> kind.matches(head));
  }

  private boolean matches(byte[] head) {
    int length = Math.min(head.length, HEAD_BYTES_MAX);
    String first = new String(head, 0, length, StandardCharsets.ISO_8859_1);
    return first.replaceFirst("^[ \\t\\r\\n]+", "").toLowerCase(Locale.ROOT).startsWith(signature);
  }
}
