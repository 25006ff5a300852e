package io.capstan.transport;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** A reader of files that hold certificates, keys, passwords or tokens. Errors never quote them. */
public final class SecretFiles {
  /** Large enough for the revocation list of a large CA. */
  private static final int MEBIBYTES_MAX = 16;

  private SecretFiles() {}

  /**
   * Returns the text of a UTF-8 or UTF-16 file, without its byte-order mark.
   *
   * @throws CertificateFileException if the file cannot be read
   */
  public static String text(Path file) {
    return decode(bytes(file));
  }

  static String decode(ByteString bytes) {
    String text = bytes.toString(charset(bytes));
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  private static Charset charset(ByteString bytes) {
    if (bytes.size() < 2) {
      return UTF_8;
    }
    int first = Byte.toUnsignedInt(bytes.byteAt(0));
    int second = Byte.toUnsignedInt(bytes.byteAt(1));
    if (second == 0 || (first == 0xFF && second == 0xFE)) {
      return UTF_16LE;
    }
    return first == 0 || (first == 0xFE && second == 0xFF) ? UTF_16BE : UTF_8;
  }

  static ByteString bytes(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes((MEBIBYTES_MAX << 20) + 1);
      if (bytes.length > MEBIBYTES_MAX << 20) {
        throw new CertificateFileException(
            file, "the file is larger than " + MEBIBYTES_MAX + " MiB; check the path");
      }
      return ByteString.copyFrom(bytes);
    } catch (NoSuchFileException e) {
      throw new CertificateFileException(file, "there is no such file", e);
    } catch (AccessDeniedException e) {
      throw new CertificateFileException(
          file, "permission denied; let user " + System.getProperty("user.name") + " read it", e);
    } catch (IOException e) {
      throw new CertificateFileException(file, "the file cannot be read: " + e.getMessage(), e);
    }
  }
}
