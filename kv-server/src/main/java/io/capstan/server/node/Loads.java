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

  static Loads of(NodeComponents parts) throws IOException {
    NodeStorage storage = parts.storage;
    StrongShards strong = parts.strong;
    ExecutorService threads = NodeThreads.fixed("capstan-load", THREADS);
    var files =
        new ReceivedFiles(
            parts.seams.files(), new LoadPaths(storage.directory().loads()), storage.disk());
    var shards =
        new ShardLoader(
            files,
            strong.local(),
            parts.transactions.leaders(),
            storage.strong(),
            parts.runtime.ticker());
    var fetcher =
        new FileFetcher(
            parts.config.cluster().clusterId(),
            files,
            parts.cluster.peers(),
            threads,
            parts.threads.backup());
    strong.states().sideloaded().fetchWith(fetcher::request);
    return new Loads(
        new LoadRequests(
            parts.view,
            parts.cluster.metadata(),
            shards,
            parts.eventual.newLoader(files),
            storage.ioBudget(),
            strong.local()::clockMillis,
            threads),
        fetcher,
        new LoadCleanup(
            parts.self.getId(),
            parts.view,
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
