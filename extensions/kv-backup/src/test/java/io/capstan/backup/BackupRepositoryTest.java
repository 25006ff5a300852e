package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.shell.CommandFailed;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupRepositoryTest {
  @TempDir Path temporary;

  @Test
  void aFileIsDeletedWithTheLastBackupThatReferencesIt() throws IOException {
    BackupRepository directory =
        BackupRepository.openOrMake(new DirectoryStorage(temporary.resolve("backups")));
    String shared = storeFile("shared");
    String own = storeFile("own");
    directory.write(backup("1", shared, own));
    directory.write(backup("2", shared));

    assertEquals(List.of(), directory.remove(List.of("1")));

    assertEquals(List.of("2"), directory.ids());
    assertTrue(Files.exists(file(shared)));
    assertFalse(Files.exists(file(own)));
  }

  @Test
  void aBackupWithAMissingFileIsIncomplete() throws IOException {
    BackupRepository directory =
        BackupRepository.openOrMake(new DirectoryStorage(temporary.resolve("backups")));
    String present = storeFile("there");
    String lost = storeFile("lost");
    Files.delete(file(lost));

    assertTrue(directory.inventory().hasAllFiles(backup("1", present)));
    assertFalse(directory.inventory().hasAllFiles(backup("2", present, lost)));
  }

  @Test
  void nothingIsRemovedWhileAManifestCannotBeRead() throws IOException {
    BackupRepository directory =
        BackupRepository.openOrMake(new DirectoryStorage(temporary.resolve("backups")));
    String kept = storeFile("kept");
    directory.write(backup("1", kept));
    Files.writeString(temporary.resolve("backups/2.backup"), "damaged");

    assertEquals(List.of("2"), directory.remove(List.of("1")));

    assertTrue(Files.exists(file(kept)));
  }

  @Test
  void aDirectoryWithOtherFilesIsRefused() throws IOException {
    Files.writeString(temporary.resolve("letter.txt"), "Dear");

    CommandFailed failure =
        assertThrows(
            CommandFailed.class,
            () -> BackupRepository.openOrMake(new DirectoryStorage(temporary)));

    assertEquals(temporary + " is not empty and is not a backup directory", failure.getMessage());
  }

  @Test
  void aFutureDatedBackupIsTheDefaultOnlyIfAllAreFutureDated() throws IOException {
    BackupRepository directory =
        BackupRepository.openOrMake(new DirectoryStorage(temporary.resolve("backups")));
    Instant now = Instant.parse("2026-12-24T00:59:00Z");
    String future = "20271201T010000Z";
    String slightlyAhead = "20261224T010000Z";
    directory.write(backup(future).toBuilder().setEnded("ended").build());
    assertEquals(future, new DefaultBackups(directory, now, "").scheduled(List.of()).getId());
    directory.write(backup(slightlyAhead).toBuilder().setEnded("ended").build());

    CommandFailed failure =
        assertThrows(
            CommandFailed.class, () -> new DefaultBackups(directory, now, "").scheduled(List.of()));

    assertTrue(String.valueOf(failure.getMessage()).contains(slightlyAhead + " may be the latest"));
    assertEquals(future, new DefaultBackups(directory, now, "").named(future).getId());
  }

  @Test
  void filesOfOtherProgramsAreNeverRemoved() throws IOException {
    BackupRepository directory =
        BackupRepository.openOrMake(new DirectoryStorage(temporary.resolve("backups")));
    Files.writeString(file("letter.txt"), "Dear");

    directory.remove(List.of());

    assertTrue(Files.exists(file("letter.txt")));
  }

  private Path file(String name) {
    return temporary.resolve("backups/files").resolve(name);
  }

  private String storeFile(String content) throws IOException {
    String hash = Sha256.hex(content.getBytes(UTF_8));
    Files.writeString(file(hash), content);
    return hash;
  }

  private static BackupManifest backup(String id, String... files) {
    StoredCheckpoint.Builder checkpoint = StoredCheckpoint.newBuilder();
    for (String file : files) {
      checkpoint.addFiles(StoredFile.newBuilder().setName("000008.sst").setSha256(file));
    }
    return BackupManifest.newBuilder()
        .setFormat(Manifests.FORMAT)
        .setId(id)
        .addCheckpoints(checkpoint)
        .build();
  }
}
