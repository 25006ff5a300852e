package io.capstan.transport;

import java.nio.file.Path;

/**
 * Thrown when a certificate or key file cannot be used. The message names the file, the cause and
 * the remedy.
 */
public final class CertificateFileException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public CertificateFileException(Path file, String problem) {
    super(file + ": " + problem);
  }

  CertificateFileException(Path file, String problem, Throwable cause) {
    super(file + ": " + problem, cause);
  }
}
