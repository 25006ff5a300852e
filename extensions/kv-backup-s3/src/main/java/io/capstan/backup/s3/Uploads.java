package io.capstan.backup.s3;

import io.capstan.backup.storage.Bucket;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.MultipartUpload;

/** Uploads to one bucket, with a checksum that the service verifies. Failures are the SDK's. */
record Uploads(S3Client client, String bucket) {
  /** The size of a part, which is held in memory. Larger files use a multipart upload. */
  static final int PART_BYTES = 16 << 20;

  private static final int PARTS_MAX = 10_000;

  /** Sockets have no write timeout, so this ends a request that the service has stopped reading. */
  private static final AwsRequestOverrideConfiguration BOUNDED =
      AwsRequestOverrideConfiguration.builder()
          .apiCallAttemptTimeout(Duration.ofMinutes(5))
          .build();

  void put(String key, byte[] content) {
    put(key, content, BOUNDED);
  }

  void put(String key, byte[] content, AwsRequestOverrideConfiguration timeouts) {
    client.putObject(
        put -> put.bucket(bucket).key(key).contentMD5(md5(content)).overrideConfiguration(timeouts),
        body(content));
  }

  /**
   * Uploads a file. A failed upload is aborted at once, because {@link #abortAll} finds nothing in
   * MinIO, which lists uploads only by their whole key.
   */
  void upload(String key, Path file) throws IOException {
    long size = Files.size(file);
    if (size <= PART_BYTES) {
      put(key, Files.readAllBytes(file));
      return;
    }
    String id = client.createMultipartUpload(create -> create.bucket(bucket).key(key)).uploadId();
    try {
      uploadParts(key, id, file, size);
    } catch (IOException | RuntimeException e) {
      abort(key, id, e);
      throw e;
    }
  }

  private void abort(String key, String id, Exception cause) {
    try {
      client.abortMultipartUpload(abort ->
          abort
              .bucket(bucket)
              .key(key)
              .uploadId(id)
              .overrideConfiguration(config -> config.apiCallTimeout(Bucket.SHORT_TIMEOUT)));
    } catch (RuntimeException e) {
      cause.addSuppressed(e);
    }
  }

  private void uploadParts(String key, String id, Path file, long size) throws IOException {
    int partBytes = Math.toIntExact(Math.max(PART_BYTES, size / PARTS_MAX + 1));
    List<CompletedPart> parts = new ArrayList<>();
    try (var content = new DataInputStream(Files.newInputStream(file))) {
      for (long offset = 0; offset < size; offset += partBytes) {
        byte[] part = new byte[(int) Math.min(partBytes, size - offset)];
        content.readFully(part);
        parts.add(part(key, id, parts.size() + 1, part));
      }
    }
    client.completeMultipartUpload(complete ->
        complete.bucket(bucket).key(key).uploadId(id).multipartUpload(all -> all.parts(parts)));
  }

  private CompletedPart part(String key, String id, int number, byte[] content) {
    var response =
        client.uploadPart(
            part ->
                part.bucket(bucket)
                    .key(key)
                    .uploadId(id)
                    .partNumber(number)
                    .contentMD5(md5(content))
                    .overrideConfiguration(BOUNDED),
            body(content));
    return CompletedPart.builder().partNumber(number).eTag(response.eTag()).build();
  }

  /** Aborts the multipart uploads of the content-addressed files directly under a prefix. */
  void abortAll(String prefix) {
    for (MultipartUpload upload :
        client
            .listMultipartUploadsPaginator(list -> list.bucket(bucket).prefix(prefix))
            .uploads()) {
      if (upload.key().matches(Pattern.quote(prefix) + "\\p{XDigit}{64}[^/]*")) {
        client.abortMultipartUpload(
            abort -> abort.bucket(bucket).key(upload.key()).uploadId(upload.uploadId()));
      }
    }
  }

  /** Wraps an array without the copy that {@code RequestBody.fromBytes} makes. */
  private static RequestBody body(byte[] content) {
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(content), content.length, "application/octet-stream");
  }

  private static String md5(byte[] content) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("the JDK has MD5", e);
    }
  }
}
