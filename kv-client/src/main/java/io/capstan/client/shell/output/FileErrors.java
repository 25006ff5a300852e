package io.capstan.client.shell.output;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** Readable messages for file system exceptions, whose own message is often just the path. */
public final class FileErrors {
  private FileErrors() {}

  public static String reason(Exception e) {
    if (!(e instanceof FileSystemException of)) {
      return e.getMessage() == null ? e.toString() : e.getMessage();
    }
    if (of instanceof AccessDeniedException) {
      return of.getFile() + ": permission denied";
    }
    if (of instanceof NoSuchFileException) {
      return of.getFile() + " does not exist";
    }
    return of instanceof FileAlreadyExistsException
        ? of.getFile() + " is not a directory"
        : String.valueOf(of.getMessage());
  }
}
