package io.capstan.server.cluster.load;

import io.capstan.peer.v1.TransferRequest;
import io.capstan.peer.v1.TransferResponse;
import io.capstan.server.bulk.Chunks;
import io.capstan.server.log.Admission;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Chunk;
import io.capstan.v1.LoadFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Both sides of the transfer of a file from a shard's leader to a follower that lacks it.
 * Thread-safe.
 */
public final class FileFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(FileFetcher.class);

  private final String clusterId;
  private final ReceivedFiles files;
  private final PeerClient peers;
  private final Executor fetching;
  private final Executor serving;
  private final Set<Integer> busyShards = ConcurrentHashMap.newKeySet();

  /** The last file of each shard that its leader did not have. */
  private final Map<Integer, Fetch> gone = new ConcurrentHashMap<>();

  private record Fetch(LoadFile file, String node) {}

  /** Creates a fetcher. The executors must differ, so that two nodes cannot wait for each other. */
  public FileFetcher(
      String clusterId,
      ReceivedFiles files,
      PeerClient peers,
      Executor fetching,
      Executor serving) {
    this.clusterId = clusterId;
    this.files = files;
    this.peers = peers;
    this.fetching = fetching;
    this.serving = serving;
  }

  /** Starts fetching a file, unless the shard is already fetching one. Does not block. */
  public Admission request(LoadFile file, String leader) {
    Fetch fetch = new Fetch(file, leader);
    if (gone.remove(file.getShard(), fetch)) {
      return Admission.NEEDS_SNAPSHOT;
    }
    if (busyShards.add(file.getShard())) {
      fetching.execute(() -> run(fetch));
    }
    return Admission.FETCHING;
  }

  private void run(Fetch fetch) {
    int shard = fetch.file().getShard();
    try {
      if (!download(fetch)) {
        gone.put(shard, fetch);
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn(
          "Cannot fetch a restored file of shard {} from node {}; will retry: {}",
          shard,
          fetch.node(),
          e.toString());
    } finally {
      busyShards.remove(shard);
    }
  }

  /** Returns false if the node does not have the file. */
  private boolean download(Fetch fetch) throws IOException {
    LoadFile file = fetch.file();
    long offset = files.incoming(file).length();
    while (true) {
      var request = TransferRequest.newBuilder().setClusterId(clusterId);
      request.getLoadChunkBuilder().setFile(file).setOffset(offset);
      TransferResponse response =
          peers.transfer(fetch.node(), request.build()).toCompletableFuture().join();
      if (!response.hasLoadChunk()) {
        return false;
      }
      if (response.getLoadChunk().getData().isEmpty()) {
        // The leader has checked the rows, and this node's metadata may be behind.
        files.seal(file, offset, entry -> RowCodec.decode(entry.key(), entry.value()));
        return true;
      }
      files.appendLogged(file, offset, response.getLoadChunk());
      offset += response.getLoadChunk().getData().size();
    }
  }

  /** Reads a chunk for a follower. */
  public CompletionStage<TransferResponse> answer(TransferRequest.LoadChunk request) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            Chunk chunk =
                Chunks.read(files.incoming(request.getFile()).path(), request.getOffset());
            return TransferResponse.newBuilder().setLoadChunk(chunk).build();
          } catch (NoSuchFileException deleted) {
            return TransferResponse.getDefaultInstance();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        serving);
  }
}
