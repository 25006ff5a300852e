package io.capstan.client.shell;

/**
 * A service provider interface through which other modules add subcommands to {@code kv}.
 *
 * <p>List the implementing class in {@code META-INF/services/io.capstan.client.shell.KvCommand} of
 * a jar in the distribution's {@code lib/}. It needs a public no-argument constructor. To keep
 * built-in commands fast, providers are loaded only for help and when the first argument is not a
 * built-in command. A provider therefore cannot override a built-in command.
 */
public interface KvCommand {
  /** Returns the command's name, which follows {@code kv} or the {@link #group}. */
  String name();

  /** Returns the parent command: {@code admin}, or the empty string for a top-level command. */
  default String group() {
    return "";
  }

  /** Returns a picocli {@code @Command}: a {@code Callable<Integer>} of an {@link Exit} code. */
  Object command(Terminal terminal);
}
