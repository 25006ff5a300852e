package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.jepsen.history.MalformedHistoryException;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** A helper that reads user-specified files and reports failures as usage errors. */
final class InputFile {
  private InputFile() {}

  @FunctionalInterface
  interface Reading<T> {
    T read(BufferedReader in) throws IOException;
  }

  /**
   * Reads and parses a UTF-8 file.
   *
   * @param hint the advice to show if reading fails
   * @throws CommandFailed on failure, with the file name and the position of any malformed content
   */
  static <T> T read(Path file, String hint, Reading<T> reading) {
    try (BufferedReader in = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
      return reading.read(in);
    } catch (MalformedHistoryException e) {
      throw CommandFailed.usage(file + ": " + e.getMessage(), hint);
    } catch (NoSuchFileException e) {
      throw unreadable(file, "no such file", hint);
    } catch (CharacterCodingException e) {
      throw unreadable(file, "not valid UTF-8", hint);
    } catch (IOException e) {
      throw unreadable(file, e.toString(), hint);
    }
  }

  private static CommandFailed unreadable(Path file, String problem, String hint) {
    return CommandFailed.usage("cannot read " + file + ": " + problem, hint);
  }
}
