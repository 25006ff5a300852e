package io.capstan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.config.RaftConfig.ReadMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Pins every default, so that none changes by accident. */
class DefaultsTest {
  private static final int MIB = 1 << 20;

  private final ServerConfig config =
      ServerConfig.ofFlags(
          List.of("--node-id=n1", "--cluster-id=demo", "--initial-nodes=n1=127.0.0.1:7400"));

  @Test
  void nodeDefaults() {
    assertEquals(
        new NodeConfig("n1", Path.of("capstan-data"), "", "default", 100, List.of()),
        config.node());
  }

  @Test
  void clusterDefaults() {
    InitialNode self = new InitialNode("n1", new HostPort("127.0.0.1", 7400));
    assertEquals(
        new ClusterConfig(
            "demo", List.of(self), List.of(), 1, 3, Duration.ZERO, false, Optional.empty(), true),
        config.cluster());
  }

  @Test
  void listenerDefaults() {
    assertEquals(
        new ListenConfig("127.0.0.1", "127.0.0.1", 7400, 7500, 7600, false), config.listen());
  }

  @Test
  void consoleDefaults() {
    assertEquals(new ConsoleConfig(false, Map.of(), Optional.empty()), config.console());
  }

  @Test
  void raftDefaults() {
    assertEquals(
        new RaftConfig(
            Duration.ofSeconds(1),
            Duration.ofSeconds(2),
            Duration.ofMillis(300),
            Duration.ofMillis(600),
            512,
            512 << 10,
            Duration.ofMillis(50),
            ReadMode.TERM_CHECK,
            Optional.empty(),
            Optional.empty(),
            Duration.ofDays(1)),
        config.raft());
  }

  @Test
  void storageDefaults() {
    assertEquals(
        new StorageConfig(Optional.empty(), Optional.empty(), 128L * MIB, 5, 128L * MIB),
        config.storage());
  }

  @Test
  void limitDefaults() {
    assertEquals(
        new Limits(
            4096,
            128L * MIB,
            Duration.ofSeconds(1),
            8192,
            32L * MIB,
            16_384,
            16_384,
            8,
            0,
            Map.of()),
        config.limits());
  }

  @Test
  void timeoutDefaults() {
    assertEquals(
        new Timeouts(
            Duration.ofSeconds(30),
            Duration.ofSeconds(1),
            Duration.ofMillis(500),
            Duration.ofMillis(200),
            false,
            Duration.ofSeconds(2),
            Duration.ofSeconds(5),
            Duration.ofSeconds(10),
            Duration.ofMillis(100),
            Duration.ofSeconds(10)),
        config.timeouts());
  }

  @Test
  void loggingDefaults() {
    assertEquals(
        new LogConfig(
            LogConfig.Level.INFO,
            LogConfig.Format.JSON,
            64L * MIB,
            5,
            Duration.ofSeconds(1),
            LogConfig.AuditOutput.FILE),
        config.log());
  }

  @Test
  void tracingDefaults() {
    assertEquals(new TraceConfig(Optional.empty()), config.trace());
  }
}
