package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class ProcFsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final List<Process> started = new ArrayList<>();

  @AfterEach
  void killProcesses() {
    started.forEach(Process::destroyForcibly);
  }

  @Test
  void theCommandLineIsCompleteWhileTheProcessCallsExec() throws IOException {
    String script = "exec sh -c \"$0\" \"$0\" marker";
    ProcessHandle process = shell(script, script, "marker").toHandle();
    for (int i = 0; i < 2000; i++) {
      String line = ProcFs.commandLine(process);
      assertTrue(line.startsWith("sh -c ") && line.endsWith(" marker"), line);
    }
  }

  @Test
  void aZombieHasNoCommandLineAndNoOpenFiles() throws IOException {
    Process parent = shell("sleep 600 & echo $!; exec cat");
    ProcessHandle child = ProcessHandle.of(Long.parseLong(firstLine(parent))).orElseThrow();
    // Unlike the shell, cat never reaps its child.
    assertTrue(
        Poll.system().until(TIMEOUT, () -> ProcFs.commandLine(parent.toHandle()).equals("cat")));
    child.destroyForcibly();
    assertTrue(Poll.system().until(TIMEOUT, () -> ProcFs.threadStates(child).contains('Z')));

    assertEquals("", ProcFs.commandLine(child));
    assertEquals(List.of(), ProcFs.openFiles(child));
  }

  @Test
  void anOpenFileIsListedWhileOtherDescriptorsAreClosed() throws IOException {
    Process process =
        shell("exec 9</dev/zero; echo ready; while :; do exec 3</dev/null; exec 3<&-; done");
    assertEquals("ready", firstLine(process));
    for (int i = 0; i < 2000; i++) {
      assertTrue(ProcFs.openFiles(process.toHandle()).contains(Path.of("/dev/zero")));
    }
  }

  private Process shell(String... words) throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", "-c"));
    command.addAll(List.of(words));
    Process process = new ProcessBuilder(command).start();
    started.add(process);
    return process;
  }

  private static String firstLine(Process process) {
    return process.inputReader(StandardCharsets.UTF_8).lines().findFirst().orElseThrow();
  }
}
