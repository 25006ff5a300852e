package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.capstan.runtime.Poll;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ProcessStateTest {
  @Test
  void psReportsStoppedAndExitedProcesses() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/bin/ps")), "needs ps");
    Process process = new ProcessBuilder("sh", "-c", "read line; kill -STOP $$").start();
    long pid = process.pid();
    try {
      assertFalse(ProcessState.isStopped(pid) || ProcessState.hasExited(pid));
      process.getOutputStream().close();
      assertTrue(Poll.system().until(Duration.ofMinutes(1), () -> ProcessState.isStopped(pid)));
      assertEquals('T', ProcessState.letterFromPs(pid));
    } finally {
      process.destroyForcibly().waitFor();
    }
    assertTrue(ProcessState.hasExited(pid));
    assertEquals(ProcFs.DEAD, ProcessState.letterFromPs(pid));
  }
}
