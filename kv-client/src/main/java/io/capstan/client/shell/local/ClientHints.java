package io.capstan.client.shell.local;

import io.capstan.client.shell.security.DevCertificates;
import io.capstan.transport.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** The commands that {@code kv up} suggests for reaching a running node with other tools. */
record ClientHints(ClusterDirectory directory, LocalCluster cluster, LocalNode node) {
  private static final Pattern API_ON = Pattern.compile("(?im)^http-api *= *(true|yes|on|1)\\b");

  String console() {
    return (isSecure() ? "https://" : "http://") + node.adminAddress();
  }

  /** Returns a curl command, unless the node was started without the HTTP API. */
  Optional<String> curl() {
    String command =
        "curl"
            + tlsOptions()
            + " -X PUT -d hello "
            + console()
            + "/v1/keyspaces/strong/keys/greeting";
    try {
      String settings = Files.readString(directory.configuration(node));
      return API_ON.matcher(settings).find() ? Optional.of(command) : Optional.empty();
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }

  String etcdctl(int port) {
    String endpoint = (isSecure() ? "https://" : "") + node.at(port);
    return "etcdctl --endpoints " + endpoint + tlsOptions() + " put greeting hello";
  }

  /** Quotes a path for a POSIX shell. */
  static String quoted(Path path) {
    return "'" + path.toString().replace("'", "'\\''") + "'";
  }

  private boolean isSecure() {
    return cluster.settings().containsKey(ClusterDirectory.TLS_CA);
  }

  /** Returns the administrator's credentials, in options that curl and etcdctl share. */
  private String tlsOptions() {
    if (!isSecure()) {
      return "";
    }
    return directory
        .certificates()
        .of(DevCertificates.ADMIN)
        .flatMap(files -> files.identity().map(own -> tlsOptions(files.authorities(), own)))
        .orElse(" --cacert CA_FILE --cert CERT_FILE --key KEY_FILE");
  }

  private static String tlsOptions(Path authorities, TlsFiles.Identity identity) {
    return " --cacert %s --cert %s --key %s"
        .formatted(quoted(authorities), quoted(identity.certificate()), quoted(identity.key()));
  }
}
