package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.nemesis.LinkAction;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Faults that could resurrect a deleted row. Each makes a node miss deletes for a while. */
enum MissedDeleteFault {
  CUT_OFF {
    @Override
    void inject(Place place) {
      place.cutOff();
      place.pause();
      place.network.heal();
    }
  },
  KILLED {
    @Override
    void inject(Place place) {
      place.process().kill();
      place.pause();
      place.start(place.node);
    }
  },
  /** The node is suspended (SIGSTOP) with requests in flight, then resumed. */
  PAUSED {
    @Override
    void inject(Place place) {
      place.process().pause();
      place.pause();
      place.process().resume();
    }
  },
  /** The node is isolated, and another node that holds hints for it is down when it rejoins. */
  LATE_HINTS {
    @Override
    void inject(Place place) {
      place.cutOff();
      place.pause();
      Node other = place.others().get(0);
      other.kill();
      place.network.heal();
      place.pause();
      place.start(other.id());
    }
  },
  /** The node's EVENTUAL rows are replaced by an earlier copy. */
  OLD_COPY {
    @Override
    void inject(Place place) throws IOException {
      place.keepCopy("recent");
      place.pause();
      place.process().kill();
      place.putCopyBack("recent");
      place.start(place.node);
    }
  };

  private static final Duration CUT_WITHIN = Duration.ofSeconds(10);

  /** Injects the fault and returns when it has ended. */
  abstract void inject(Place place) throws IOException;

  /**
   * Cuts a node's links, and waits until their canaries have stopped.
   *
   * @throws IllegalStateException if the cut does not take effect
   */
  static void isolate(String node, List<String> all, FaultyNetwork network, Await await) {
    Set<Link> links = Link.around(node, all.stream().filter(id -> !id.equals(node)).toList());
    LinkAction cut = new LinkAction(network, await.ticker(), all, links, new Disturbance.Cut());
    cut.inject();
    var unused =
        await.until(() -> node + " is cut off", CUT_WITHIN, () -> cut.activeSince().isPresent());
  }

  /** The target of a fault. {@code length} is the duration of each of the fault's phases. */
  record Place(LabCluster cluster, FaultyNetwork network, String node, Duration length) {
    private static final Duration STOPS_WITHIN = Duration.ofSeconds(10);

    private ServerProcess process() {
      return cluster.nodes().node(node);
    }

    private List<ServerProcess> others() {
      return cluster.nodes().othersThan(node);
    }

    private void cutOff() {
      List<String> all = cluster.nodes().nodes().stream().map(Node::id).toList();
      isolate(node, all, network, Await.system());
    }

    private void pause() {
      Await.sleep(length);
    }

    private void start(String id) {
      var unused = cluster.start(id);
    }

    private Path copy(String name) {
      return process().plan().directory().resolve(name + "-eventual");
    }

    /** Suspends the node to save a point-in-time copy of its EVENTUAL rows. */
    void keepCopy(String name) throws IOException {
      Directories.remove(copy(name));
      process().pause();
      try {
        var unused =
            Await.system().until(() -> node + " is suspended", STOPS_WITHIN, process()::isPaused);
        copy(cluster.eventualRows(node), copy(name));
      } finally {
        process().resume();
      }
    }

    /** Replaces the node's EVENTUAL rows with the named copy. The node must be stopped. */
    void putCopyBack(String name) throws IOException {
      cluster.loseRows(node);
      copy(copy(name), cluster.eventualRows(node));
    }

    private static void copy(Path from, Path to) throws IOException {
      try (Stream<Path> files = Files.walk(from)) {
        files.forEach(file -> copyOne(file, to.resolve(from.relativize(file).toString())));
      }
    }

    private static void copyOne(Path file, Path to) {
      try {
        Path unused = Files.copy(file, to);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
