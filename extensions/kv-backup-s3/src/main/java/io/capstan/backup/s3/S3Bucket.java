package io.capstan.backup.s3;

import io.capstan.backup.storage.Bucket;
import io.capstan.backup.storage.BucketUrl;
import io.capstan.backup.storage.ContentReader;
import io.capstan.backup.storage.OutageException;
import io.capstan.client.shell.CommandFailed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;

/** A prefix of a bucket in Amazon S3 or a compatible service. Thread-safe. */
final class S3Bucket implements Bucket {
  private static final String PUT = "s3:PutObject";
  private static final AwsRequestOverrideConfiguration SHORT =
      AwsRequestOverrideConfiguration.builder().apiCallTimeout(SHORT_TIMEOUT).build();

  /** A listing is each command's first request, so this limits the wait for a silent endpoint. */
  private static final AwsRequestOverrideConfiguration PAGE =
      AwsRequestOverrideConfiguration.builder().apiCallTimeout(Duration.ofSeconds(45)).build();

  private final S3Client client;
  private final BucketUrl url;
  private final S3Errors errors;
  private final Uploads uploads;
  private volatile boolean reached;

  private interface Request<E extends Exception> {
    void send() throws E;
  }

  /** The failure of a {@link ContentReader}, which is not a failure of the service. */
  private static final class ReaderFailed extends RuntimeException {
    private final IOException failure;

    ReaderFailed(IOException failure) {
      this.failure = failure;
    }
  }

  S3Bucket(S3Client client, BucketUrl url, S3Errors errors) {
    this.client = client;
    this.url = url;
    this.errors = errors;
    this.uploads = new Uploads(client, url.bucket());
  }

  @Override
  public List<Bucket.Entry> list(String folder) {
    String prefix = key(folder);
    List<Bucket.Entry> entries = new ArrayList<>();
    var pages =
        client.listObjectsV2Paginator(list ->
            list.bucket(url.bucket()).prefix(prefix).delimiter("/").overrideConfiguration(PAGE));
    send("s3:ListBucket", () -> pages.forEach(page -> addPage(page, prefix.length(), entries)));
    entries.removeIf(entry -> entry.name().isEmpty()); // the folder marker that consoles create
    return entries;
  }

  private void addPage(ListObjectsV2Response page, int prefixLength, List<Bucket.Entry> to) {
    // With a partial list of manifests, retention would delete files that are in use.
    String next = Objects.requireNonNullElse(page.nextContinuationToken(), "");
    if (page.isTruncated() == null || (page.isTruncated() && next.isEmpty())) {
      throw errors.notS3("its response is not a ListObjectsV2 result");
    }
    for (var object : page.contents()) {
      to.add(
          new Bucket.Entry(
              object.key().substring(prefixLength), object.size(), object.lastModified()));
    }
    for (var folder : page.commonPrefixes()) {
      to.add(new Bucket.Entry(folder.prefix().substring(prefixLength), 0, Instant.EPOCH));
    }
  }

  @Override
  public <T> T read(String name, ContentReader<T> reader) throws IOException {
    try (var context = new PluginContext()) {
      return client.getObject(
          get -> get.bucket(url.bucket()).key(key(name)),
          (response, content) ->
              consume(new ResponseBody(content, response.contentLength()), reader));
    } catch (NoSuchKeyException e) {
      throw new NoSuchFileException(url + "/" + name);
    } catch (SdkException | UncheckedIOException e) {
      throw S3Errors.cause(e, ReaderFailed.class)
          .orElseThrow(() -> errors.translate(e, "s3:GetObject", reached))
          .failure;
    }
  }

  private static <T> T consume(ResponseBody body, ContentReader<T> reader) {
    try {
      return reader.read(body);
    } catch (IOException e) {
      throw new ReaderFailed(e);
    }
  }

  @Override
  public void touch(String name) {
    send(PUT, () -> uploads.put(key(name), new byte[0], SHORT));
  }

  @Override
  public void write(String name, byte[] content) {
    send(PUT, () -> uploads.put(key(name), content));
  }

  @Override
  public void upload(String name, Path file) throws IOException {
    send(PUT, () -> uploads.upload(key(name), file));
  }

  @Override
  public void abortUploads(String folder) {
    try {
      send("s3:AbortMultipartUpload", () -> uploads.abortAll(key(folder)));
    } catch (CommandFailed | OutageException e) {
      // Unfinished uploads only take up space, and a lifecycle rule can remove them instead.
    }
  }

  @Override
  public void delete(String name) {
    send("s3:DeleteObject", () -> deleteIfExists(key(name)));
  }

  private void deleteIfExists(String key) {
    try {
      client.deleteObject(
          delete -> delete.bucket(url.bucket()).key(key).overrideConfiguration(SHORT));
    } catch (NoSuchKeyException e) {
      // Amazon S3 reports success in this case, but not every compatible service does.
    }
  }

  private <E extends Exception> void send(String permission, Request<E> request) throws E {
    try (var context = new PluginContext()) {
      request.send();
      reached = true;
    } catch (SdkException | UncheckedIOException e) {
      if (e instanceof AwsServiceException) {
        reached = true;
      }
      throw errors.translate(e, permission, reached);
    }
  }

  private String key(String name) {
    return url.prefix() + name;
  }

  @Override
  public void close() {
    client.close();
  }

  @Override
  public String toString() {
    return url.toString();
  }
}
