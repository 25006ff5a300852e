package io.capstan.server.strong.raft.transport;

import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** A TCP address, {@code host:port}. */
public record Endpoint(String host, int port) {
  public static Endpoint parse(String hostPort) {
    int colon = hostPort.lastIndexOf(':');
    try {
      int port = Integer.parseInt(hostPort.substring(colon + 1));
      if (colon > 0 && port > 0 && port <= 0xFFFF) {
        return new Endpoint(hostPort.substring(0, colon), port);
      }
    } catch (NumberFormatException e) {
      // Reported by the exception below.
    }
    throw new IllegalArgumentException("\"" + hostPort + "\" is not an address like host:6800");
  }

  /** Checks that the port is free. Ratis would otherwise open all groups before it fails. */
  public void requireFree() throws IOException {
    InetSocketAddress address = new InetSocketAddress(host, port);
    if (address.isUnresolved()) {
      throw new BindException("cannot listen for Raft peers: the host " + host + " has no address");
    }
    try (ServerSocket probe = new ServerSocket()) {
      probe.setReuseAddress(true);
      probe.bind(address);
    } catch (IOException e) {
      BindException explained =
          new BindException(
              "cannot listen for Raft peers on "
                  + this
                  + " ("
                  + e.getMessage()
                  + "). Stop the process that uses the port, or choose another with --raft-port=…");
      explained.initCause(e);
      throw explained;
    }
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
