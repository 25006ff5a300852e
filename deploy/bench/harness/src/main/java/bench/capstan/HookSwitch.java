package bench.capstan;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;

/**
 * The Java agent with which {@code deploy/bench/hooks} switches speed hooks in running nodes. Its
 * argument is a file, which is replaced with the names of the hooks that are to be off.
 */
public final class HookSwitch {
  private HookSwitch() {}

  public static void premain(String file) {
    Thread thread = new Thread(() -> follow(Path.of(file)), "hook-switch");
    thread.setDaemon(true);
    thread.start();
  }

  private static void follow(Path file) {
    try (WatchService changes = file.getFileSystem().newWatchService()) {
      var unused = file.resolveSibling("").register(changes, StandardWatchEventKinds.ENTRY_CREATE);
      while (true) {
        WatchKey change = changes.take();
        change.pollEvents();
        change.reset();
        switchOff(Files.readString(file));
      }
    } catch (IOException | InterruptedException | ReflectiveOperationException e) {
      // A node that ignored a switch would make the hook look useless.
      System.err.println("Cannot switch the hooks: " + (e.getCause() == null ? e : e.getCause()));
      Runtime.getRuntime().halt(1);
    }
  }

  private static void switchOff(String names) throws ReflectiveOperationException {
    Method method =
        Class.forName("io.capstan.server.strong.raft.RatisHook")
            .getDeclaredMethod("switchOff", String.class);
    method.setAccessible(true);
    method.invoke(null, names);
  }
}
