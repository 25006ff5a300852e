package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An {@code s3://BUCKET/PREFIX} URL. As in the AWS CLI, the prefix is not percent-decoded.
 *
 * @param prefix empty, or ending with a slash
 */
public record BucketUrl(String bucket, String prefix) {
  private static final Pattern S3 = Pattern.compile("(?is)s3://([^/]*)/?(.*?)/*");
  private static final Pattern BUCKET = Pattern.compile("\\p{Alnum}[\\w.-]{1,253}\\p{Alnum}");
  private static final Pattern BAD_PREFIX = Pattern.compile("(^|/)\\.{0,2}/|[?\\p{Cntrl}]|\\s/$");

  /** A first path segment that ends with a colon, or a misspelled start of an S3 URL. */
  private static final Pattern LIKE_A_URL =
      Pattern.compile("(?i)[^/]*:/|[^\\w/.]*((s3[an]?|gs|arn):|s3;?//)");

  /**
   * Parses a backup location. Returns empty for a directory, and throws a usage error for any text
   * that resembles a URL but is not a valid S3 URL. Errors omit the parts that may contain a
   * secret.
   */
  public static Optional<BucketUrl> parse(String location) {
    Matcher url = S3.matcher(location);
    if (url.matches()) {
      return Optional.of(validated(url.group(1), url.group(2).isEmpty() ? "" : url.group(2) + "/"));
    }
    Matcher other = LIKE_A_URL.matcher(location);
    if (other.lookingAt()) {
      throw CommandFailed.usage(
          "the location starts with \"%s\", but is not of the form s3://BUCKET/PREFIX"
              .formatted(other.group()),
          "for any S3-compatible service, use s3:// with --s3-endpoint; for a directory, start with / or ./");
    }
    return Optional.empty();
  }

  private static BucketUrl validated(String bucket, String prefix) {
    if (!BUCKET.matcher(bucket).matches()) {
      throw CommandFailed.usage(
          "s3:// must be followed by a bucket name: 3 or more letters, digits, dots and hyphens",
          "write s3://BUCKET/PREFIX; give the host with --s3-endpoint, and credentials in the environment");
    }
    if (BAD_PREFIX.matcher(prefix).find()) {
      throw CommandFailed.usage(
          "the prefix in bucket %s has an empty, . or .. segment, a question mark, a control character or a trailing space"
              .formatted(bucket),
          "write s3://BUCKET/PREFIX, and check for an unset variable");
    }
    return new BucketUrl(bucket, prefix);
  }

  @Override
  public String toString() {
    return ("s3://" + bucket + "/" + prefix).replaceFirst("/$", "");
  }
}
