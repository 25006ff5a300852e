package io.capstan.jepsen.run;

import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Recorder;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.jepsen.workload.Workload;
import io.capstan.runtime.Randoms;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/**
 * The load generator of one lane. Each client is a thread that sends one request at a time, and the
 * clients together stay within the plan's rate. After an indeterminate outcome, a client continues
 * as a new logical process with a new session.
 *
 * <p>{@link #start} and {@link #stop} must be called from one thread.
 */
final class Load {
  private final Target target;
  private final Workload workload;
  private final Lane lane;
  private final Plan plan;
  private final List<String> nodes;
  private final Recorder recorder;
  private final BooleanSupplier overloaded;

  /** The source of process numbers, which are unique across lanes. */
  private final AtomicInteger processes;

  private final Queue<Request> submitted = new ConcurrentLinkedQueue<>();
  private final LongAdder served = new LongAdder();
  private final LoadDriver driver;

  Load(
      Target target,
      Workload workload,
      Lane lane,
      Plan plan,
      List<String> nodes,
      Recorder recorder,
      AtomicInteger processes,
      BooleanSupplier overloaded) {
    this.target = target;
    this.workload = workload;
    this.lane = lane;
    this.plan = plan;
    this.nodes = List.copyOf(nodes);
    this.recorder = recorder;
    this.processes = processes;
    this.overloaded = overloaded;
    this.driver = new LoadDriver("jepsen-" + lane.name());
  }

  Lane lane() {
    return lane;
  }

  /** Returns the number of successful requests. */
  long served() {
    return served.sum();
  }

  /** Returns all requests submitted so far. */
  List<Request> sentRequests() {
    return List.copyOf(submitted);
  }

  /** Starts one more client. */
  void start() {
    int client = driver.clients();
    driver.start(() -> run(client));
  }

  /**
   * Stops sending new requests and waits for those in flight.
   *
   * @throws IllegalStateException if a client threw an unexpected exception
   */
  void stop() {
    driver.stop();
  }

  private void run(int client) {
    long seed = plan.seed() * 1_000_003 + client * 31L + lane.name().hashCode();
    Workload.Requests requests = workload.on(lane).requests(client, nodes, Randoms.seeded(seed));
    Pace pace = new Pace(recorder::nanos, plan, Randoms.seeded(~seed), overloaded);
    while (driver.isRunning()) {
      runProcess(requests, pace);
    }
  }

  /** Runs one logical process until it is retired or the load stops. */
  private void runProcess(Workload.Requests requests, Pace pace) {
    int process = processes.getAndIncrement();
    try (StoreClient client = target.client(lane)) {
      boolean alive = true;
      while (alive && pace.await(() -> !driver.isRunning())) {
        Request request = requests.next();
        submitted.add(request);
        Event.Type outcome = sendAndRecord(client, process, request).type();
        if (outcome != Event.Type.OK) {
          pace.failed();
        }
        alive = outcome != Event.Type.INFO;
      }
    }
  }

  /** Sends one request and records its invocation and completion. */
  Reply sendAndRecord(StoreClient client, int process, Request request) {
    Event invoke =
        recorder.invoke(
            process,
            request.node(),
            lane.name(),
            request.operation(),
            request.key(),
            request.value());
    Reply reply = client.call(request.prefixedWith(lane));
    if (reply.type() == Event.Type.OK) {
      served.increment();
    }
    recorder.end(invoke, reply.type(), reply.value(), reply.servedBy(), reply.receipt());
    return reply;
  }
}
