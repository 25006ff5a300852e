package io.capstan.transport;

import io.capstan.runtime.Threads;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A factory of TLS channels that authenticate this client to the nodes. The certificate files are
 * reloaded periodically, and new connections use the reloaded certificates. Thread-safe.
 */
public final class TlsChannels implements ChannelFactory {
  private static final int REFRESH_SECONDS = 60;
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final ScheduledExecutorService refreshing =
      Threads.scheduler("capstan-client-certificates");
  final ChannelFactory channels;
  private String rejection = ""; // confined to the refreshing thread

  /**
   * Creates a factory and loads the certificate files.
   *
   * @param threads the number of event loops that all channels share; one or two are enough
   * @param token the user's bearer token, or empty to authenticate by certificate
   * @throws CertificateFileException if a file cannot be used
   */
  public TlsChannels(int threads, TlsFiles files, Optional<String> token) {
    Certificates certificates = Certificates.load(files);
    var credentials = TlsChannelCredentials.newBuilder().trustManager(certificates.hosts());
    certificates.identity().ifPresent(credentials::keyManager);
    channels =
        new NettyChannels(
            threads, credentials.build(), token.map(TlsChannels::header).stream().toList());
    var unused =
        refreshing.scheduleWithFixedDelay(
            () -> refresh(certificates), REFRESH_SECONDS, REFRESH_SECONDS, TimeUnit.SECONDS);
  }

  private static io.grpc.ClientInterceptor header(String token) {
    Metadata headers = new Metadata();
    headers.put(AUTHORIZATION, "Bearer " + token);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  private void refresh(Certificates certificates) {
    try {
      var unused = certificates.refresh();
      rejection = "";
    } catch (CertificateFileException e) {
      String cause = String.valueOf(e.getMessage());
      if (!cause.equals(rejection)) {
        System.getLogger(TlsChannels.class.getName())
            .log(System.Logger.Level.WARNING, "Keeping the previous TLS files: " + cause);
      }
      rejection = cause;
    }
  }

  @Override
  public ManagedChannel open(String hostPort) {
    return channels.open(hostPort);
  }

  @Override
  public Executor writer() {
    return channels.writer();
  }

  @Override
  public void close() {
    refreshing.shutdownNow();
    channels.close();
  }
}
