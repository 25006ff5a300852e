package io.capstan.server.bulk;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.ExportManifest;
import io.capstan.peer.v1.ExportManifest.Part;
import io.capstan.peer.v1.TransferRequest;
import io.capstan.peer.v1.TransferResponse;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.storage.PackedEntries;
import io.capstan.server.storage.RowStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * An export on another node. Reads block, and fail with {@link ExportGoneException} if the source
 * has deleted it. After any other failure, the transfer can be resumed. Thread-safe.
 */
public final class RemoteExport {
  private final Imports imports;
  private final ExportManifest manifest;
  private final LongAdder receivedBytes = new LongAdder();

  RemoteExport(Imports imports, ExportManifest manifest) {
    this.imports = imports;
    this.manifest = manifest;
  }

  public ExportManifest manifest() {
    return manifest;
  }

  /** Returns the estimated size on disk, which is the total that {@link #download} counts. */
  public long bytes() {
    return manifest.getPartsList().stream().mapToLong(Part::getBytes).sum();
  }

  /** Returns the bytes that this handle has received over the network. */
  public long receivedBytes() {
    return receivedBytes.sum();
  }

  /**
   * Writes the extents that are missing in a directory as durable SST files, in parallel. The
   * directory must exist, and hold no files of another export.
   */
  public void download(Path directory, Progress progress) throws IOException {
    new Download(imports, this, progress).into(directory);
  }

  /** Returns the entries in [from, to). The iterator throws {@link UncheckedIOException}. */
  public Iterator<RowStore.Entry> entries(byte[] from, byte[] to) {
    Reader chunks = read(ByteString.copyFrom(from), ByteString.copyFrom(to));
    return new Iterator<>() {
      private PackedEntries chunk = new PackedEntries(ByteBuffer.allocate(0));

      @Override
      public boolean hasNext() {
        try {
          while (!chunk.hasNext() && chunks.hasNext()) {
            chunk = new PackedEntries(chunks.next().asReadOnlyByteBuffer());
          }
          return chunk.hasNext();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }

      @Override
      public RowStore.Entry next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return chunk.next();
      }
    };
  }

  /** Throws unless the source responds to the first attempt. */
  public void probe() throws IOException {
    var nothing = TransferRequest.Read.newBuilder().setExport(manifest.getId());
    var unused =
        imports
            .send(manifest.getSource(), imports.request().setRead(nothing).build())
            .await(Duration.ZERO);
  }

  /** Asks the source to delete the export, without waiting. If that fails, the export expires. */
  public void release() {
    imports.sendOnce(manifest.getSource(), imports.request().setRelease(manifest.getId()).build());
  }

  Reader read(ByteString from, ByteString to) {
    return new Reader(from, to);
  }

  /** The chunks of a range. One is fetched while the caller processes the previous one. */
  final class Reader {
    private final ByteString to;
    private Imports.@Nullable Call pending;
    private long returnedNanos = imports.ticker.nanos();

    private Reader(ByteString from, ByteString to) {
      this.to = to;
      this.pending = fetch(from);
    }

    boolean hasNext() {
      return pending != null;
    }

    ByteString next() throws IOException {
      long workedNanos = imports.ticker.nanos() - returnedNanos;
      TransferResponse response = Objects.requireNonNull(pending).await(Imports.RETRY_TIME);
      if (!response.hasEntries()) {
        throw new ExportGoneException(manifest.getSource());
      }
      pending = response.getNext().isEmpty() ? null : fetch(response.getNext());
      ByteString entries = Chunks.verified(response.getEntries());
      receivedBytes.add(entries.size());
      imports.admit(entries.size(), workedNanos);
      returnedNanos = imports.ticker.nanos();
      return entries;
    }

    private Imports.Call fetch(ByteString from) {
      var read =
          TransferRequest.Read.newBuilder().setExport(manifest.getId()).setFrom(from).setTo(to);
      return imports.send(manifest.getSource(), imports.request().setRead(read).build());
    }
  }
}
