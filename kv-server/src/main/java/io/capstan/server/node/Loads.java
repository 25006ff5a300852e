package io.capstan.server.node;

import io.capstan.server.cluster.load.FileFetcher;
import io.capstan.server.cluster.load.LoadCleanup;
import io.capstan.server.cluster.load.LoadRequests;
import io.capstan.server.cluster.load.ReceivedFiles;
import io.capstan.server.cluster.load.ShardLoader;
import io.capstan.server.storage.LoadPaths;
import java.io.IOException;
import java.util.concurrent.ExecutorService;

/** The wiring of a node's part in restores that ingest files. */
record Loads(
    LoadRequests requests, FileFetcher fetcher, LoadCleanup cleanup, ExecutorService threads)
    implements AutoCloseable {
  private static final int THREADS = 4;

  static Loads of(NodeComponents components) throws IOException {
    NodeStorage storage = components.storage;
    StrongShards strong = components.strong;
    ExecutorService threads = NodeThreads.fixed("capstan-load", THREADS);
    var files =
        new ReceivedFiles(
            components.seams.files(), new LoadPaths(storage.directory().loads()), storage.disk());
    var shards =
        new ShardLoader(
            files,
            strong.local(),
            components.transactions.leaders(),
            storage.strong(),
            components.runtime.ticker());
    var fetcher =
        new FileFetcher(
            components.config.cluster().clusterId(),
            files,
            components.cluster.peers(),
            threads,
            components.threads.backup());
    strong.states().sideloaded().fetchWith(fetcher::request);
    return new Loads(
        new LoadRequests(
            components.view,
            components.cluster.metadata(),
            shards,
            components.eventual.newLoader(files),
            storage.ioBudget(),
            strong.local()::clockMillis,
            threads),
        fetcher,
        new LoadCleanup(
            components.self.getId(),
            components.view,
            shards,
            strong.raft(),
            strong.restore()::isCopying,
            threads),
        threads);
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
