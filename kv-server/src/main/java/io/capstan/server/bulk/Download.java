package io.capstan.server.bulk;

import io.capstan.peer.v1.ExportManifest.Part;
import io.capstan.runtime.Threads;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.storage.rocksdb.SstFile;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One attempt to write the missing parts of an export as SST files, on several threads. */
final class Download {
  private record Missing(Part extent, Path file) {}

  private final Imports imports;
  private final RemoteExport export;
  private final Progress progress;
  private final Queue<Missing> missing = new ConcurrentLinkedQueue<>();
  private final AtomicInteger unfinished = new AtomicInteger();
  private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();

  Download(Imports imports, RemoteExport export, Progress progress) {
    this.imports = imports;
    this.export = export;
    this.progress = progress;
  }

  /** Blocks until all files are durable. No thread writes after it returns, even if it fails. */
  void into(Path directory) throws IOException {
    findMissing(directory);
    int parallelism = imports.parallelism.applyAsInt(export.manifest().getSource());
    List<Thread> threads =
        IntStream.rangeClosed(1, Math.min(parallelism, missing.size()))
            .mapToObj(number -> Threads.start("capstan-download-" + number, this::work))
            .toList();
    awaitAll(threads);
    Exception cause = failure.get();
    if (cause instanceof IOException known) {
      throw known;
    }
    if (unfinished.get() > 0) {
      throw new IOException(
          cause == null ? "a download thread has failed" : cause.getMessage(), cause);
    }
    DurableFiles.syncDirectoryOf(file(directory, 0));
  }

  private void findMissing(Path directory) {
    List<Part> extents = export.manifest().getPartsList();
    for (int i = 0; i < extents.size(); i++) {
      Part extent = extents.get(i);
      if (Files.exists(file(directory, i))) {
        progress.skip(extent.getBytes());
      } else {
        missing.add(new Missing(extent, file(directory, i)));
        unfinished.incrementAndGet();
      }
    }
  }

  private static Path file(Path directory, int extent) {
    return directory.resolve(String.format(Locale.ROOT, "%06d.sst", extent));
  }

  private void awaitAll(List<Thread> threads) throws InterruptedIOException {
    boolean interrupted = false;
    for (Thread thread : threads) {
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          interrupted = true;
          failure.compareAndSet(null, e);
          threads.forEach(Thread::interrupt);
        }
      }
    }
    if (interrupted) {
      throw Imports.interrupted();
    }
  }

  private void work() {
    try {
      for (Missing next = missing.poll();
          next != null && failure.get() == null;
          next = missing.poll()) {
        write(next.extent(), next.file());
        unfinished.decrementAndGet();
      }
    } catch (IOException | RuntimeException e) {
      failure.compareAndSet(null, e);
    }
  }

  private void write(Part extent, Path path) throws IOException {
    RemoteExport.Reader chunks = export.read(extent.getFrom(), extent.getTo());
    long counted = 0;
    try (SstFile file = new SstFile(path)) {
      while (chunks.hasNext()) {
        file.addAll(chunks.next());
        long written = Math.min(file.bytes(), extent.getBytes());
        progress.advance(written - counted);
        counted = written;
      }
      file.finish();
    }
    progress.advance(extent.getBytes() - counted);
  }
}
