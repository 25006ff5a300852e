package io.capstan.backup.s3;

import io.capstan.backup.storage.BucketUrl;
import io.capstan.backup.storage.OutageException;
import io.capstan.client.shell.CommandFailed;
import java.io.IOException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.xml.stream.XMLStreamException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/**
 * The translation of SDK exceptions to errors for the user. A problem that needs a change of
 * configuration is a usage error; one that may pass is "unavailable".
 */
record S3Errors(BucketUrl url, String service) {
  private static final String CHECK_ENDPOINT =
      "check the scheme, host and port of --s3-endpoint or AWS_ENDPOINT_URL";
  private static final String RETRY = "run the same command again when the service is available";
  private static final Set<Integer> TRANSIENT = Set.of(408, 429, 500, 502, 503, 504);
  private static final int INSUFFICIENT_STORAGE = 507;

  /** NoSuchUpload follows the completion of an upload whose response was lost. */
  private static final Set<String> TRANSIENT_CODES =
      Set.of(
          "RequestTimeout",
          "BadDigest",
          "IncompleteBody",
          "InternalError",
          "SlowDown",
          "NoSuchUpload");

  /**
   * Translates the failure of a request that needs the given IAM permission.
   *
   * @param reached whether the service has answered before; if not, the endpoint is probably wrong
   */
  RuntimeException translate(RuntimeException e, String permission, boolean reached) {
    if (e instanceof AwsServiceException response) {
      return rejected(response, permission);
    }
    Optional<CommandFailed> local = cause(e, CommandFailed.class);
    return local.isPresent() ? local.get() : unanswered(e, reached);
  }

  private RuntimeException rejected(AwsServiceException e, String permission) {
    AwsErrorDetails details = e.awsErrorDetails();
    String code = Objects.requireNonNullElse(details.errorCode(), "");
    String reason = code.isEmpty() ? "HTTP status " + e.statusCode() : code;
    String explanation = details.errorMessage() == null ? "" : " (" + details.errorMessage() + ")";
    String message = "%s cannot be used at %s: %s%s".formatted(url, service, reason, explanation);
    if (TRANSIENT.contains(e.statusCode()) || TRANSIENT_CODES.contains(code)) {
      return new OutageException(CommandFailed.unavailable(message, RETRY));
    }
    if (e.statusCode() == INSUFFICIENT_STORAGE) {
      return CommandFailed.unavailable(message, RETRY);
    }
    boolean denied = e.statusCode() == 401 || e.statusCode() == 403;
    if (code.isEmpty() && !denied) {
      return notS3(reason);
    }
    return CommandFailed.usage(message, hint(code, details, permission));
  }

  private String hint(String code, AwsErrorDetails details, String permission) {
    return switch (code) {
      case "NoSuchBucket", "InvalidBucketName" ->
          "check the name of the bucket \"%s\", or create it".formatted(url.bucket());
      case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken" ->
          "check that the AWS credentials are current and belong to this service";
      case "PermanentRedirect",
          "AuthorizationHeaderMalformed",
          "IllegalLocationConstraintException" ->
          "give the bucket's region: --s3-region "
              + details
                  .sdkHttpResponse()
                  .firstMatchingHeader("x-amz-bucket-region")
                  .orElse("REGION");
      case "RequestTimeTooSkewed" -> "correct this machine's clock";
      case "InvalidObjectState" -> "restore the objects from their archive storage class first";
      case "AccessDenied", "" -> "check that the AWS credentials have the permission " + permission;
      default -> "check the endpoint and the settings of the bucket";
    };
  }

  private RuntimeException unanswered(RuntimeException e, boolean reached) {
    Optional<CertificateException> untrusted = cause(e, CertificateException.class);
    if (untrusted.isPresent()) {
      return CommandFailed.usage(
          "the certificate of %s is not trusted: %s"
              .formatted(service, rootMessage(untrusted.get())),
          "check the host name, or set AWS_CA_BUNDLE to a PEM file with the service's CA");
    }
    if (!reached
        && cause(e, XMLStreamException.class).isPresent()
        && cause(e, IOException.class).isEmpty()) {
      return notS3("its response is not XML");
    }
    String reason =
        cause(e, UnknownHostException.class).isPresent() ? "unknown host" : rootMessage(e);
    var failure =
        CommandFailed.unavailable(
            "%s cannot be reached at %s: %s".formatted(url, service, reason),
            CHECK_ENDPOINT + ", or " + RETRY);
    return reached ? new OutageException(failure) : failure;
  }

  CommandFailed notS3(String reason) {
    return CommandFailed.usage(
        "%s is not an S3 endpoint: %s".formatted(service, reason), CHECK_ENDPOINT);
  }

  private static String rootMessage(Throwable thrown) {
    return thrown.getCause() == null
        ? Objects.requireNonNullElse(thrown.getMessage(), thrown.toString())
        : rootMessage(thrown.getCause());
  }

  /** Returns the first exception of a type in a chain of causes. */
  static <T extends Throwable> Optional<T> cause(Throwable thrown, Class<T> type) {
    for (Throwable each = thrown; each != null; each = each.getCause()) {
      if (type.isInstance(each)) {
        return Optional.of(type.cast(each));
      }
    }
    return Optional.empty();
  }
}
