package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.FileErrors;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * The loader of the S3 client in {@code lib/s3}. Those jars are not on the class path, because
 * every node and command would open each of them at startup when it looks for services.
 */
public final class S3Plugin {
  private static @Nullable BucketProvider provider;

  private S3Plugin() {}

  /** Returns the provider, which is loaded once per process. */
  public static synchronized BucketProvider provider() {
    if (provider == null) {
      try {
        URL thisJar = S3Plugin.class.getProtectionDomain().getCodeSource().getLocation();
        provider = load(Path.of(thisJar.toURI()).resolveSibling("s3"));
      } catch (IOException | URISyntaxException e) {
        throw notInstalled(FileErrors.reason(e));
      }
    }
    return provider;
  }

  private static BucketProvider load(Path directory) throws IOException {
    List<URL> jars = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.jar")) {
        for (Path file : files) {
          jars.add(file.toUri().toURL());
        }
      }
    }
    var loader = new URLClassLoader(jars.toArray(URL[]::new), S3Plugin.class.getClassLoader());
    return ServiceLoader.load(BucketProvider.class, loader)
        .findFirst()
        .orElseThrow(() -> notInstalled(directory + " is missing or incomplete"));
  }

  private static CommandFailed notInstalled(String reason) {
    return CommandFailed.usage(
        "the S3 client cannot be loaded: " + reason,
        "install the distribution's whole lib directory, including lib/s3");
  }
}
