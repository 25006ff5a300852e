package io.capstan.server;

import io.capstan.error.CapstanException;
import io.capstan.server.config.ConfigException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.IdentityException;
import io.capstan.server.storage.rocksdb.NativeLibraryException;
import io.capstan.transport.CertificateFileException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The reason why a node did not start, and the resulting exit code.
 *
 * @param expected false if the failure may be a bug, whose stack trace belongs in the log
 */
record StartupFailure(int exitCode, String message, boolean expected) {
  /** The exit code after which a supervisor should restart the node. */
  static final int FAILED = 1;

  /** The exit code for a mistake that only the operator can correct. */
  static final int MISCONFIGURED = 2;

  // Java and RocksDB report these errors only as text. A translated message results in FAILED.
  private static final Pattern PERMANENT =
      Pattern.compile(
          "Permission denied|Read-only file system|Not a directory|Is a directory|name too long");

  static StartupFailure of(Throwable thrown) {
    if (thrown instanceof UncheckedIOException unchecked && unchecked.getCause() != null) {
      return of(unchecked.getCause());
    }
    boolean permanent = isPermanent(thrown);
    boolean expected = permanent || isExpected(thrown);
    return new StartupFailure(
        permanent ? MISCONFIGURED : FAILED,
        expected ? describe(thrown) : thrown.toString(),
        expected);
  }

  private static boolean isPermanent(Throwable thrown) {
    return thrown instanceof CertificateFileException
        || thrown instanceof NativeLibraryException
        || thrown instanceof FileAlreadyExistsException
        || (thrown instanceof ConfigException config && !config.isTransient())
        || (thrown instanceof IdentityException identity && identity.isWrongDirectory())
        || Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
            .anyMatch(cause -> PERMANENT.matcher(describe(cause)).find());
  }

  private static boolean isExpected(Throwable thrown) {
    return thrown instanceof ConfigException
        || thrown instanceof IdentityException
        || thrown instanceof StoreException
        || thrown instanceof CapstanException
        || thrown instanceof IOException;
  }

  private static String describe(Throwable thrown) {
    if (thrown instanceof AccessDeniedException denied) {
      return "%s: Permission denied. Make the user %s the owner of the data directory and its files."
          .formatted(denied.getFile(), System.getProperty("user.name"));
    }
    if (thrown instanceof FileAlreadyExistsException file) {
      return file.getFile() + " is not a directory. Move it away.";
    }
    if (thrown instanceof NoSuchFileException missing) {
      return missing.getFile() + " does not exist.";
    }
    return Objects.requireNonNullElse(thrown.getMessage(), thrown.toString());
  }
}
