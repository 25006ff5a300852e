package io.capstan.server.cluster.status;

import io.capstan.server.observability.metrics.Metrics;
import io.capstan.v1.Node;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The counters of the message bytes that this node's outbound connections exchange with other
 * regions. Inbound connections are counted by the nodes that opened them. Thread-safe.
 */
public final class RegionTraffic implements ClientInterceptor {
  private final Map<Target, Meter> meters = new ConcurrentHashMap<>();
  private final Map<Flow, LongAdder> flows = new ConcurrentHashMap<>();

  // Guarded by this.
  private String region = "";
  private Map<String, String> distant = Map.of();

  private final Metrics metrics;

  private record Target(String address, String kind) {}

  private record Flow(String from, String to, String kind) {}

  private record Counters(LongAdder sent, LongAdder received) {}

  /** The tracer of all calls to a target. A stream can be older than its target's region. */
  private static final class Meter extends ClientStreamTracer {
    final Factory factory =
        new Factory() {
          @Override
          public ClientStreamTracer newClientStreamTracer(StreamInfo info, Metadata headers) {
            return Meter.this;
          }
        };

    volatile @Nullable Counters counters;

    @Override
    public void outboundWireSize(long bytes) {
      Counters current = counters;
      if (current != null) {
        current.sent.add(bytes);
      }
    }

    @Override
    public void inboundWireSize(long bytes) {
      Counters current = counters;
      if (current != null) {
        current.received.add(bytes);
      }
    }
  }

  public RegionTraffic(Metrics metrics) {
    this.metrics = metrics;
  }

  /** Adopts this node's region, and the members' regions and addresses. */
  public synchronized void follow(String own, List<Node> members) {
    region = own;
    distant = new HashMap<>();
    for (Node node : members) {
      if (!own.isEmpty() && !node.getRegion().isEmpty() && !node.getRegion().equals(own)) {
        distant.put(node.getAddress(), node.getRegion());
        distant.put(node.getRaftAddress(), node.getRegion());
      }
    }
    meters.keySet().forEach(this::resolve);
  }

  /** Returns the bytes of all kinds in one direction. */
  long bytes(String from, String to) {
    return flows.entrySet().stream()
        .filter(flow -> flow.getKey().from.equals(from) && flow.getKey().to.equals(to))
        .mapToLong(flow -> flow.getValue().sum())
        .sum();
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    Target target = new Target(next.authority(), kind(method));
    Meter meter = meters.get(target);
    return next.newCall(
        method, options.withStreamTracerFactory((meter == null ? resolve(target) : meter).factory));
  }

  private static String kind(MethodDescriptor<?, ?> method) {
    return switch (String.valueOf(method.getBareMethodName())) {
      case "Replicate" -> "replica";
      case "Exchange", "TermCheck", "Freshness" -> "raft";
      case "Transfer", "CopyShard", "CopyMetadata" -> "bulk";
      default -> "other";
    };
  }

  private synchronized Meter resolve(Target target) {
    Meter meter = meters.computeIfAbsent(target, unused -> new Meter());
    String other = distant.get(target.address);
    meter.counters =
        other == null
            ? null
            : new Counters(
                counter(new Flow(region, other, target.kind)),
                counter(new Flow(other, region, target.kind)));
    return meter;
  }

  private LongAdder counter(Flow flow) {
    return flows.computeIfAbsent(
        flow, unused -> metrics.newTrafficCounter(flow.from, flow.to, flow.kind));
  }
}
