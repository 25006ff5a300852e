package io.capstan.jepsen.network.proxy;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/**
 * A proxied gRPC call between a client and a node. The next message is requested only when the
 * receiving side is ready, which propagates backpressure. Confined to one event loop.
 */
final class MessageCall {
  private final ServerCall<byte[], byte[]> client;
  private final MessageStream toNode;
  private final ClientCall<byte[], byte[]> node;
  private final MessageStream toClient;
  private boolean nodeIsAwaited;
  private boolean clientIsAwaited;

  /** Creates a call in which {@code toNode} and {@code toClient} write to those two sides. */
  MessageCall(
      ServerCall<byte[], byte[]> client,
      MessageStream toNode,
      ClientCall<byte[], byte[]> node,
      MessageStream toClient) {
    this.client = client;
    this.toNode = toNode;
    this.node = node;
    this.toClient = toClient;
  }

  void start(Metadata headers) {
    node.start(new Answers(), headers);
    node.request(1);
    client.request(1);
  }

  ServerCall.Listener<byte[]> requests() {
    return new Requests();
  }

  private final class Requests extends ServerCall.Listener<byte[]> {
    @Override
    public void onMessage(byte[] message) {
      toNode.message(message);
      nodeIsAwaited = !node.isReady();
      if (!nodeIsAwaited) {
        client.request(1);
      }
    }

    @Override
    public void onReady() {
      if (clientIsAwaited) {
        clientIsAwaited = false;
        node.request(1);
      }
    }

    @Override
    public void onHalfClose() {
      toNode.end(node::halfClose);
    }

    @Override
    public void onCancel() {
      toNode.cancel();
      toClient.cancel();
      node.cancel("the client cancelled", null);
    }
  }

  private final class Answers extends ClientCall.Listener<byte[]> {
    @Override
    public void onHeaders(Metadata headers) {
      client.sendHeaders(headers);
    }

    @Override
    public void onMessage(byte[] message) {
      toClient.message(message);
      clientIsAwaited = !client.isReady();
      if (!clientIsAwaited) {
        node.request(1);
      }
    }

    @Override
    public void onReady() {
      if (nodeIsAwaited) {
        nodeIsAwaited = false;
        client.request(1);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      toNode.cancel();
      if (status.isOk()) {
        toClient.end(() -> client.close(status, trailers));
      } else {
        toClient.cancel();
        client.close(status, trailers);
      }
    }
  }
}
