package io.capstan.backup.s3;

import io.capstan.client.shell.CommandFailed;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProvider;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;

/**
 * The connection settings, from flags or else from the standard AWS environment variables.
 *
 * @param endpoint empty for the SDK's default
 * @param caBundle a PEM file with the certificate authorities to trust instead of Java's
 */
record S3Settings(Optional<URI> endpoint, Region region, Optional<Path> caBundle) {
  private static final int PORT_MAX = 65_535;

  static S3Settings of(
      @Nullable String endpointFlag, @Nullable String regionFlag, Map<String, String> environment) {
    Optional<URI> endpoint =
        endpoint("--s3-endpoint", endpointFlag)
            .or(() -> endpoint("AWS_ENDPOINT_URL_S3", environment.get("AWS_ENDPOINT_URL_S3")))
            .or(() -> endpoint("AWS_ENDPOINT_URL", environment.get("AWS_ENDPOINT_URL")));
    Region region =
        Optional.ofNullable(regionFlag)
            .or(() -> variable(environment, "AWS_REGION"))
            .or(() -> variable(environment, "AWS_DEFAULT_REGION"))
            .map(S3Settings::parseRegion)
            .orElseGet(() -> defaultRegion(endpoint.isPresent()));
    return new S3Settings(endpoint, region, variable(environment, "AWS_CA_BUNDLE").map(Path::of));
  }

  private static Optional<String> variable(Map<String, String> environment, String name) {
    return Optional.ofNullable(environment.get(name)).filter(value -> !value.isBlank());
  }

  /** Parses an endpoint. An empty one is an error, because ignoring it would send data to AWS. */
  private static Optional<URI> endpoint(String source, @Nullable String text) {
    if (text == null) {
      return Optional.empty();
    }
    try {
      URI url = new URI(text.strip());
      if (url.toString().matches("https?://[^@?#]+")
          && url.getHost() != null
          && url.getPort() <= PORT_MAX) {
        return Optional.of(url);
      }
    } catch (URISyntaxException e) {
      // Reported below.
    }
    throw CommandFailed.usage(
        "%s is not a valid endpoint: \"%s\"".formatted(source, text.replaceFirst(".*@", "...@")),
        "write https://HOST[:PORT] or http://HOST[:PORT], without credentials");
  }

  private static Region parseRegion(String text) {
    if (!text.strip().matches("\\p{Alnum}[\\p{Alnum}-]*")) {
      throw CommandFailed.usage(
          "\"" + text + "\" is not a region", "give a name such as --s3-region eu-west-1");
    }
    return Region.of(text.strip());
  }

  private static Region defaultRegion(boolean hasEndpoint) {
    // The EC2 instance's region says nothing about another service, and is slow to look up.
    AwsRegionProvider provider =
        hasEndpoint ? new AwsProfileRegionProvider() : new DefaultAwsRegionProviderChain();
    try {
      return Objects.requireNonNullElse(provider.getRegion(), Region.US_EAST_1);
    } catch (SdkClientException notConfigured) {
      return Region.US_EAST_1;
    }
  }

  /** Returns the name of the service, for messages. */
  String service() {
    return endpoint.map(URI::toString).orElse("S3 in " + region);
  }
}
