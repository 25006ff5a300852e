package io.capstan.client.shell.output;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** Readable messages for file system exceptions, whose own message is often just the path. */
public final class FileErrors {
  private FileErrors() {}

  public static String reason(Exception e) {
    if (!(e instanceof FileSystemException fileError)) {
      return e.getMessage() == null ? e.toString() : e.getMessage();
    }
    if (fileError instanceof AccessDeniedException) {
      return fileError.getFile() + ": permission denied";
    }
    if (fileError instanceof NoSuchFileException) {
      return fileError.getFile() + " does not exist";
    }
    return fileError instanceof FileAlreadyExistsException
        ? fileError.getFile() + " is not a directory"
        : String.valueOf(fileError.getMessage());
  }
}
