package io.capstan.jepsen.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The C sources among this module's resources, which make the system calls that Java lacks. */
public final class NativeSource {
  private NativeSource() {}

  /** Compiles a source with {@code cc}, and throws the compiler's output if that fails. */
  public static void compile(@Nullable URL resource, Path output, String... options)
      throws IOException {
    List<String> command = new ArrayList<>(List.of("cc", "-o", output.toString()));
    command.addAll(List.of(options));
    command.addAll(List.of("-xc", "-"));
    Process compiler = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (InputStream source = Objects.requireNonNull(resource).openStream();
        var input = compiler.getOutputStream()) {
      source.transferTo(input);
    }
    String messages = new String(compiler.getInputStream().readAllBytes(), UTF_8);
    if (compiler.onExit().join().exitValue() != 0) {
      throw new IOException(messages.strip());
    }
  }
}
