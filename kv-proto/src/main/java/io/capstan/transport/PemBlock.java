package io.capstan.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * One block of a PEM file (RFC 7468).
 *
 * @param encryption the cipher and IV in the DEK-Info header of OpenSSL's legacy encryption
 */
record PemBlock(String label, Optional<String> encryption, ByteString der) {
  private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 #.]+)-----");
  private static final Pattern ENCRYPTION = Pattern.compile("DEK-Info: *([\\w-]+,\\p{XDigit}+)");

  /** Whitespace, and line breaks that are still escaped as in JSON. */
  private static final Pattern SPACE = Pattern.compile("\\s|\\\\[nr]");

  /** Returns the blocks of a file, and ignores the text between them. */
  static List<PemBlock> parse(Path file, ByteString bytes) {
    // PEM is ASCII, so dropping zero bytes decodes UTF-16, even in a file of mixed encodings.
    String text = bytes.toString(ISO_8859_1).replace("\0", "");
    // A block is commented out by putting # in front of its lines.
    String active = text.replaceAll("(?m)^#.*", "");
    return BEGIN.matcher(active).results().map(begin -> block(file, active, begin)).toList();
  }

  private static PemBlock block(Path file, String text, MatchResult begin) {
    String label = begin.group(1);
    int end = text.indexOf("-----END " + label, begin.end());
    if (end < 0) {
      throw new CertificateFileException(
          file, "the " + label + " block has no END line, so the file is truncated; copy it again");
    }
    String body = text.substring(begin.end(), end);
    Optional<MatchResult> header = ENCRYPTION.matcher(body).results().findFirst();
    String base64 =
        SPACE.matcher(body.substring(header.map(MatchResult::end).orElse(0))).replaceAll("");
    try {
      return new PemBlock(
          label,
          header.map(found -> found.group(1)),
          ByteString.copyFrom(Base64.getDecoder().decode(base64)));
    } catch (IllegalArgumentException e) {
      throw new CertificateFileException(
          file, "the " + label + " block is not valid Base64; copy the file again", e);
    }
  }

  boolean isCertificate() {
    return label.endsWith("CERTIFICATE") || label.startsWith("PKCS");
  }

  boolean isPrivateKey() {
    return label.endsWith("PRIVATE KEY") && !label.startsWith("OPENSSH");
  }

  /** Returns only the label, because the contents may be secret. */
  @Override
  public String toString() {
    return label;
  }
}
