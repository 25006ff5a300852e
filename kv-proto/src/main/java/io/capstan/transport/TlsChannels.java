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
 * Channels with TLS, which prove to nodes who this client is. Certificates that change on disk are
 * used by the next connections.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class TlsChannels implements ChannelFactory {
  private static final int REFRESH_SECONDS = 60;
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final ScheduledExecutorService refreshing =
      Threads.scheduler("capstan-client-certificates");
  private final ChannelFactory channels;

  /**
   * Reads the files.
   *
   * @param threads event loops shared by all channels; one or two are enough
   * @param token of the user; empty: the certificate says who it is
   * @throws CertificateFileException when a file cannot be used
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

  private static void refresh(Certificates certificates) {
    try {
      var unused = certificates.refresh();
    } catch (CertificateFileException e) {
      // Files are replaced one after the other; those before stay until all fit.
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
