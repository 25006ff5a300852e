package io.capstan.jepsen.network.canary;

import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.FaultyNetwork.Canary;
import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The manager of the {@link CanaryAgent} processes, which tracks the latest canary of each link.
 * Confined to one thread, except for {@link #newest} and {@link #ended}.
 */
public final class CanaryAgents implements AutoCloseable {
  private static final String MAIN = CanaryAgent.class.getName();

  /** Matches an agent's report. The agent's JVM may print other lines too. */
  private static final Pattern ARRIVAL = Pattern.compile("(\\S+) (-?\\d+)");

  private static final long END_SECONDS_MAX = 10;

  private final Ticker ticker;
  private final int port;
  private final Map<String, Agent> agents = new ConcurrentHashMap<>();
  private final Map<Link, Canary> newest = new ConcurrentHashMap<>();

  /** A running agent and the address at which its peers reach it. */
  private record Agent(String host, Process process, Writer input) {}

  /**
   * Creates a manager without agents.
   *
   * @param ticker the clock that timestamps arrivals
   * @param port the port on which all agents receive; must be free on every node
   */
  public CanaryAgents(Ticker ticker, int port) {
    this.ticker = ticker;
    this.port = port;
  }

  /** Returns the main class and arguments of a node's agent. */
  public List<String> program(String node) {
    return List.of(
        MAIN, node, Integer.toString(port), Integer.toString(FaultyNetwork.CANARY_MILLIS));
  }

  /**
   * Starts a node's agent, replacing one that has exited, and sends the new peer list to all
   * agents. Does not wait for the agent to start sending.
   *
   * @param host the address at which the other agents reach it
   * @param command a command that runs {@link #program}
   * @throws UncheckedIOException if the agent cannot be started
   */
  public void add(String node, String host, List<String> command) {
    try {
      Process process = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
      agents.put(node, new Agent(host, process, process.outputWriter(StandardCharsets.UTF_8)));
      var unused = Threads.start("canaries-" + node, () -> follow(node, process));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start the canary agent of " + node, e);
    }
    sendPeerLists();
  }

  /** Sends each agent the addresses of its peers. */
  private void sendPeerLists() {
    for (Agent agent : agents.values()) {
      String others =
          agents.values().stream()
              .filter(other -> !other.equals(agent))
              .map(Agent::host)
              .collect(Collectors.joining(" "));
      try {
        agent.input().write(others + "\n");
        agent.input().flush();
      } catch (IOException ended) {
        // The agent has exited and needs no update.
      }
    }
  }

  /** Returns the latest canary of each link on which one has arrived. */
  public Map<Link, Canary> newest() {
    return Map.copyOf(newest);
  }

  /** Returns the nodes whose agents have exited. Silence on their links does not imply a cut. */
  public Set<String> ended() {
    return agents.entrySet().stream()
        .filter(agent -> !agent.getValue().process().isAlive())
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private void follow(String node, Process process) {
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        Matcher arrival = ARRIVAL.matcher(line);
        if (arrival.matches()) {
          arrived(new Link(arrival.group(1), node), Long.parseLong(arrival.group(2)));
        }
      }
    } catch (IOException e) {
      // The process has exited. ended() distinguishes this from a silent link.
    }
  }

  private void arrived(Link link, long travelledNanos) {
    Canary canary = new Canary(ticker.nanos(), travelledNanos, 1);
    var unused =
        newest.merge(
            link,
            canary,
            (before, now) ->
                new Canary(now.arrivedNanos(), now.travelledNanos(), before.arrived() + 1));
  }

  /** Stops all agents and waits for them to exit. */
  @Override
  public void close() {
    agents.values().forEach(CanaryAgents::end);
    agents.values().forEach(CanaryAgents::awaitEnd);
    agents.clear();
  }

  private static void end(Agent agent) {
    try {
      agent.input().close();
    } catch (IOException ended) {
      // The agent has already exited.
    }
  }

  private static void awaitEnd(Agent agent) {
    try {
      if (!agent.process().waitFor(END_SECONDS_MAX, TimeUnit.SECONDS)) {
        var unused = agent.process().destroyForcibly().waitFor();
      }
    } catch (InterruptedException e) {
      var unused = agent.process().destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
