package io.capstan.jepsen.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
class ConnectionsTest {

  private final Connections own =
      new Connections(Path.of("/proc", Long.toString(ProcessHandle.current().pid())));

  @Test
  void aConnectionIsListedUntilItIsClosed() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertFalse(own.isConnectedTo(server.getLocalPort()));
      try (Socket unused = new Socket(InetAddress.getLoopbackAddress(), server.getLocalPort())) {
        assertTrue(own.isConnectedTo(server.getLocalPort()));
        assertFalse(own.isConnectedTo(1));
      }
      assertFalse(own.isConnectedTo(server.getLocalPort()));
    }
  }

  @Test
  void aMissingProcessHasNoConnections() {
    assertFalse(new Connections(Path.of("/proc/none")).isConnectedTo(1));
  }
}
