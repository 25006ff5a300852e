package io.capstan.backup;

import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.storage.Bucket;
import io.capstan.backup.storage.BucketStorage;
import io.capstan.backup.storage.BucketUrl;
import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.storage.S3Plugin;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.UserPaths;
import java.io.File;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments of every {@code kv backup} command that say where the backups are stored. */
final class Location {
  @Parameters(
      index = "0",
      paramLabel = "LOCATION",
      description = "The backup directory, or s3://BUCKET/PREFIX.")
  private String text = "";

  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description = "The S3-compatible service; default: AWS_ENDPOINT_URL, or Amazon S3.")
  private @Nullable String endpoint;

  @Option(
      names = "--s3-region",
      paramLabel = "REGION",
      description = "The bucket's region; default: AWS_REGION, or that of the AWS profile.")
  private @Nullable String region;

  @Option(
      names = "--temp-dir",
      paramLabel = "DIR",
      description =
          "The directory for files on their way to S3 or to the nodes; default: Java's"
              + " temporary directory. Files for the nodes go to /dev/shm instead if memory is"
              + " ample.")
  private @Nullable Path temporary;

  /** Returns the storage, which the caller closes. */
  BackupStorage open(Terminal terminal) {
    // Release 2 accepted any name. An s3:// URL always selects the bucket; ./ selects the
    // directory.
    boolean isDirectory =
        !text.regionMatches(true, 0, "s3://", 0, 5)
            && new File(text, BackupStorage.FILES).isDirectory();
    if (isDirectory && text.contains(":/")) {
      terminal.say("warning: the location is a local directory, not a URL");
    }
    Optional<BucketUrl> url = isDirectory ? Optional.empty() : BucketUrl.parse(text);
    if (url.isPresent()) {
      Bucket bucket = S3Plugin.provider().open(url.get(), endpoint, region, terminal.environment());
      return new BucketStorage(bucket, temporary(), terminal::say);
    }
    if (endpoint != null || region != null) {
      throw CommandFailed.usage(
          "--s3-endpoint and --s3-region do not apply to the directory \"" + text + "\"",
          "write the location as s3://BUCKET/PREFIX");
    }
    return new DirectoryStorage(UserPaths.parse(text, terminal.environment()));
  }

  Path temporary() {
    return temporary != null ? temporary : Path.of(System.getProperty("java.io.tmpdir"));
  }

  /** Returns the directory for the files that a restore builds. */
  Path uploads() {
    return temporary != null ? temporary : SharedMemory.ifAmple().orElseGet(this::temporary);
  }

  @Override
  public String toString() {
    return text;
  }
}
