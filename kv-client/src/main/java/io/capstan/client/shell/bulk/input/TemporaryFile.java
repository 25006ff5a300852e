package io.capstan.client.shell.bulk.input;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/** Scratch files that are deleted when they are closed or the process ends. */
public final class TemporaryFile {
  private TemporaryFile() {}

  public static FileChannel open() throws IOException {
    return FileChannel.open(
        Files.createTempFile("capstan-load", ""),
        StandardOpenOption.READ,
        StandardOpenOption.WRITE,
        StandardOpenOption.DELETE_ON_CLOSE);
  }
}
