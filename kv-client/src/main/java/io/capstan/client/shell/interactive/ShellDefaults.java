package io.capstan.client.shell.interactive;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The shell's defaults for {@code --keyspace}, {@code --level} and {@code --receipt}. */
record ShellDefaults(ShellSettings settings, List<String> words) implements IDefaultValueProvider {
  private static final String RECEIPT = "--receipt";

  @Override
  public @Nullable String defaultValue(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option)) {
      return null;
    }
    return switch (option.longestName()) {
      case "--keyspace" -> settings.keyspace();
      case "--level" ->
          settings.level().equals(ShellSettings.KEYSPACE_LEVEL) ? null : settings.level();
      // picocli would toggle a flag to false if it defaults to true and is also given.
      case RECEIPT -> showsReceipts() && !words.contains(RECEIPT) ? "true" : null;
      default -> null;
    };
  }

  private boolean showsReceipts() {
    return settings.receipt() && !words.contains("bench");
  }
}
