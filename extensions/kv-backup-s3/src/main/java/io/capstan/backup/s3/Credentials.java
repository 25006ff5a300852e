package io.capstan.backup.s3;

import io.capstan.client.shell.CommandFailed;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;

/**
 * The SDK's default credential chain, with a short error in place of its report on every source.
 */
final class Credentials implements AwsCredentialsProvider, AutoCloseable {
  /** The chain's sources, by the environment variable that shows that the user relies on one. */
  private static final List<Map.Entry<String, String>> SOURCES =
      List.of(
          Map.entry("AWS_ACCESS_KEY_ID", "EnvironmentVariable"),
          Map.entry("AWS_WEB_IDENTITY_TOKEN_FILE", "WebIdentityToken"),
          Map.entry("AWS_PROFILE", "Profile"),
          Map.entry("AWS_CONTAINER_CREDENTIALS_FULL_URI", "Container"),
          Map.entry("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "Container"));

  private final DefaultCredentialsProvider chain = DefaultCredentialsProvider.builder().build();
  private final Map<String, String> environment;

  Credentials(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public AwsCredentials resolveCredentials() {
    AwsCredentials found = find();
    String token = found instanceof AwsSessionCredentials session ? session.sessionToken() : "";
    // The HTTP client would reject such a header with a message that contains its value.
    if ((found.accessKeyId() + token).chars().anyMatch(Character::isISOControl)) {
      throw CommandFailed.usage(
          "the AWS access key ID or session token contains a line break or control character",
          "write each value on one line");
    }
    return found;
  }

  private AwsCredentials find() {
    try {
      return chain.resolveCredentials();
    } catch (RuntimeException e) {
      throw CommandFailed.usage(
          "no AWS credentials were found" + reason(String.valueOf(e.getMessage())),
          "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give the pod or instance a role");
    }
  }

  /** Extracts why the configured source failed. The chain reports causes only in its message. */
  private String reason(String report) {
    int reasons = report.indexOf(" : [");
    if (reasons < 0) {
      return ": " + report; // a source that worked earlier could not refresh its credentials
    }
    for (Map.Entry<String, String> source : SOURCES) {
      Matcher reason =
          Pattern.compile(
                  "(?s)\\b"
                      + source.getValue()
                      + "\\w*Provider\\(.*?\\): (.*?)(: ProfileFile\\(|, \\w+Provider\\()")
              .matcher(report);
      if (environment.containsKey(source.getKey()) && reason.find(reasons)) {
        return " with %s: %s".formatted(source.getKey(), reason.group(1));
      }
    }
    return "";
  }

  @Override
  public void close() {
    chain.close();
  }
}
