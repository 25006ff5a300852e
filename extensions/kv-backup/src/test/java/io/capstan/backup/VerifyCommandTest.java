package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class VerifyCommandTest {
  private static final String COMPLETE = "20261224T010000Z";
  private static final String INTERRUPTED = "20261224T020000Z";

  @TempDir private Path root;

  @Test
  void anInterruptedBackupIsReportedButIsNotAFailure() throws IOException {
    write(COMPLETE, "2026-12-24T01:00:09Z");
    write(INTERRUPTED, "");
    ByteArrayOutputStream out = new ByteArrayOutputStream();

    assertEquals(0, verify(out));

    assertTrue(out.toString(UTF_8).contains(COMPLETE + " is intact"), out::toString);
    assertTrue(out.toString(UTF_8).contains("it was interrupted"), out::toString);
  }

  @Test
  void verifyingAnInterruptedBackupByIdFails() throws IOException {
    write(COMPLETE, "2026-12-24T01:00:09Z");
    write(INTERRUPTED, "");
    assertEquals(3, verify(new ByteArrayOutputStream(), INTERRUPTED));
  }

  @Test
  void aDirectoryWithoutACompleteBackupFailsVerification() throws IOException {
    assertEquals(3, verify(new ByteArrayOutputStream()));
    write(INTERRUPTED, "");
    assertEquals(3, verify(new ByteArrayOutputStream()));
  }

  private void write(String id, String ended) throws IOException {
    BackupRepository.openOrMake(new DirectoryStorage(root))
        .write(
            BackupManifest.newBuilder()
                .setFormat(Manifests.FORMAT)
                .setId(id)
                .setEnded(ended)
                .build());
  }

  private int verify(ByteArrayOutputStream out, String... ids) {
    Terminal terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(out),
            new PrintStream(new ByteArrayOutputStream(), true, UTF_8),
            Terminal.Interactive.NONE,
            Map.of());
    String[] words = new String[ids.length + 1];
    words[0] = root.toString();
    System.arraycopy(ids, 0, words, 1, ids.length);
    int code = new CommandLine(new VerifyCommand(terminal)).execute(words);
    terminal.out().flush();
    return code;
  }
}
