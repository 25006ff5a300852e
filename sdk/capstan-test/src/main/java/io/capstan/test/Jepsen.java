package io.capstan.test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Mirrors of the classes in {@code io.capstan.jepsen.junit}, which {@link Isolation} binds by
 * method signature.
 */
final class Jepsen {
  private Jepsen() {}

  interface TestClusters {
    TestCluster start(
        String name,
        int nodes,
        String regions,
        int shards,
        String[] settings,
        boolean diskFaults,
        String classPath)
        throws IOException;
  }

  interface TestCluster {
    FaultyCluster cluster();

    void keepLogs(Throwable failure);

    void end() throws IOException;
  }

  interface FaultyCluster {
    List<String> seeds();

    List<String> nodes();

    List<String> nodesIn(String region);

    String address(String node);

    String leader(String keyspace);

    List<String> followers(String keyspace);

    FaultyCluster reshard(int shards);

    void awaitReady();

    void cutOff(String... nodes);

    void dropConnections();

    void slowDisk(String node, Duration delay);

    void heal();

    void hangDisk(String node);

    void pause(String node);

    void resume(String node);

    void kill(String node);

    void start(String node);

    void restore();
  }

  interface Histories {
    History ofRegisters();

    History ofCounters();

    History ofSets();

    History ofMutexes();
  }

  interface History {
    Attempt invoke(String operation, String key, @Nullable Object value);

    Verdict check();

    void assertValid();
  }

  interface Attempt {
    void ok();

    void ok(@Nullable Object answer);

    void fail();

    void unknown();
  }

  interface Verdict {
    Enum<?> kind();

    String reason();
  }
}
