package io.capstan.backup.s3;

import io.capstan.backup.storage.Bucket;
import io.capstan.backup.storage.BucketProvider;
import io.capstan.backup.storage.BucketUrl;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** The factory of S3 clients, configured to work with compatible services as well as with AWS. */
public final class S3Provider implements BucketProvider {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
  private static final int ATTEMPTS = 6;

  @Override
  public Bucket open(
      BucketUrl url,
      @Nullable String endpoint,
      @Nullable String region,
      Map<String, String> environment) {
    try (var context = new PluginContext()) {
      S3Settings settings = S3Settings.of(endpoint, region, environment);
      S3Client client = client(settings, new Credentials(environment));
      Optional<URI> resolved = client.serviceClientConfiguration().endpointOverride();
      if (settings.endpoint().isEmpty() && resolved.isPresent()) {
        // The SDK found an endpoint in the profile, which needs path-style requests like any other.
        client.close();
        return open(url, resolved.get().toString(), region, environment);
      }
      return new S3Bucket(client, url, new S3Errors(url, settings.service()));
    } catch (SdkException
        | IllegalArgumentException
        | IllegalStateException
        | UncheckedIOException e) {
      throw CommandFailed.usage(
          "the AWS configuration is invalid: " + e.getMessage(),
          "check the AWS_ environment variables, ~/.aws/config and ~/.aws/credentials");
    }
  }

  private static S3Client client(S3Settings settings, Credentials credentials) {
    S3ClientBuilder builder =
        S3Client.builder()
            .region(settings.region())
            .credentialsProvider(credentials)
            .httpClientBuilder(http(settings))
            .overrideConfiguration(all ->
                all.retryStrategy(
                    AwsRetryStrategy.standardRetryStrategy().toBuilder()
                        .maxAttempts(ATTEMPTS)
                        .build()))
            // Many compatible services lack trailing checksums. Uploads carry Content-MD5 instead.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            // HttpURLConnection drops the error body of a rejected "Expect: 100-continue".
            .serviceConfiguration(
                s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false));
    settings.endpoint().ifPresent(url -> builder.endpointOverride(url).forcePathStyle(true));
    return builder.build();
  }

  private static UrlConnectionHttpClient.Builder http(S3Settings settings) {
    UrlConnectionHttpClient.Builder http =
        UrlConnectionHttpClient.builder()
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(READ_TIMEOUT);
    settings
        .caBundle()
        .map(S3Provider::trust)
        .ifPresent(trust -> http.tlsTrustManagersProvider(() -> trust));
    return http;
  }

  private static TrustManager[] trust(Path bundle) {
    try (InputStream pem = Files.newInputStream(bundle)) {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        store.setCertificateEntry("ca-" + store.size(), each);
      }
      if (store.size() == 0) {
        throw new CertificateException(bundle + " has no certificate");
      }
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return factory.getTrustManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw CommandFailed.usage(
          "AWS_CA_BUNDLE cannot be used: " + FileErrors.reason(e),
          "name a PEM file with CA certificates");
    }
  }
}
