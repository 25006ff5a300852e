package io.capstan.backup.s3;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.storage.Bucket;
import io.capstan.backup.storage.BucketUrl;
import io.capstan.backup.storage.ContentReader;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.runtime.Randoms;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class S3BucketTest {
  @TempDir private Path temporary;
  private LoopbackS3 server;
  private Bucket bucket;

  @BeforeEach
  void start() throws IOException {
    server = new LoopbackS3();
    bucket =
        new S3Provider()
            .open(new BucketUrl("backups", "prod/"), server.endpoint(), "us-east-1", Map.of());
  }

  @AfterEach
  void stop() {
    bucket.close();
    server.close();
  }

  @Test
  void aListingCoversAllPagesAndOnlyItsPrefix() {
    Stream.of("prod/", "prod/a", "prod/b", "prod/c/1", "prod/c/2", "prod/d", "prod/e", "prod2/f")
        .forEach(key -> server.objects.put(key, new byte[0]));

    assertEquals(
        List.of("a", "b", "c/", "d", "e"),
        bucket.list("").stream().map(Bucket.Entry::name).sorted().toList());
  }

  @Test
  void aCredentialWithALineBreakIsRefusedAndNotPrinted() {
    System.setProperty("aws.accessKeyId", "SECRET\nwrapped"); // cleared with the server

    CommandFailed failure = assertThrows(CommandFailed.class, () -> bucket.list(""));

    assertEquals(Exit.USAGE, failure.exit());
    assertFalse(failure.toString().contains("SECRET"));
  }

  @Test
  void aLargeFileIsUploadedInParts() throws IOException {
    byte[] content = new byte[Uploads.PART_BYTES + 1];
    Randoms.seeded(1).nextBytes(content);

    bucket.upload("large", Files.write(temporary.resolve("large"), content));

    assertEquals(2, server.parts.size());
    assertArrayEquals(content, server.objects.get("prod/large"));
  }

  @Test
  void aFailedUploadInPartsIsAborted() throws IOException {
    Path file = Files.write(temporary.resolve("large"), new byte[Uploads.PART_BYTES + 1]);
    server.fail(
        request -> request.startsWith("PUT") && !server.parts.isEmpty(),
        403,
        LoopbackS3.error("AccessDenied"));

    assertThrows(CommandFailed.class, () -> bucket.upload("large", file));

    assertEquals(Map.of(), server.parts);
    assertEquals(Map.of(), server.objects);
  }

  @Test
  void aDownloadThatEndsEarlyIsRetried() throws IOException {
    byte[] content = new byte[100_000];
    bucket.write("file", content);
    server.truncations.set(2);

    assertEquals(Sha256.hex(content), bucket.read("file", ContentReader.sha256()));
  }

  @Test
  void aMissingObjectAndALocalFailureAreNotServiceFailures() {
    assertThrows(NoSuchFileException.class, () -> bucket.read("file", InputStream::readAllBytes));
    bucket.touch("file");
    assertThrows(
        FileAlreadyExistsException.class,
        () -> bucket.read("file", content -> Files.copy(content, temporary)));
  }

  @ParameterizedTest
  @CsvSource({
    "404,NoSuchBucket,USAGE,create it",
    "403,AccessDenied,USAGE,s3:ListBucket",
    "403,SignatureDoesNotMatch,USAGE,credentials",
    "301,PermanentRedirect,USAGE,--s3-region eu-west-1",
    "507,StorageFull,UNAVAILABLE,again"
  })
  void aRejectionSaysWhatToDo(int status, String code, Exit exit, String hint) {
    server.fail(request -> true, status, LoopbackS3.error(code));

    CommandFailed failure = assertThrows(CommandFailed.class, () -> bucket.list(""));

    assertEquals(exit, failure.exit());
    assertTrue(failure.toString().contains(code), failure::toString);
    assertTrue(failure.hint().contains(hint), failure::hint);
  }

  @ParameterizedTest
  @CsvSource({
    "200,<html></html>",
    "200,<!DOCTYPE html><p>",
    "200,ok",
    "200,''",
    "404,not found",
    "200,<R><IsTruncated>true</IsTruncated></R>"
  })
  void anotherKindOfServerIsNotAnEmptyBucket(int status, String body) {
    server.fail(request -> true, status, body);

    CommandFailed failure = assertThrows(CommandFailed.class, () -> bucket.list(""));

    assertTrue(failure.toString().contains("is not an S3 endpoint"), failure::toString);
  }
}
