package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** A bucket in memory that stores only names and modification times. */
final class MemoryBucket implements Bucket {
  final Map<String, Instant> objects = new ConcurrentSkipListMap<>();
  volatile Instant now = Instant.parse("2026-12-24T01:00:00Z");
  volatile Instant outageEnd = Instant.MIN;

  private void requireAvailable() {
    if (now.isBefore(outageEnd)) {
      throw new OutageException(CommandFailed.unavailable("status 503", "wait"));
    }
  }

  @Override
  public List<Bucket.Entry> list(String folder) {
    requireAvailable();
    return objects.entrySet().stream()
        .filter(object -> object.getKey().startsWith(folder))
        .map(object ->
            new Bucket.Entry(object.getKey().substring(folder.length()), 0, object.getValue()))
        .toList();
  }

  @Override
  public <T> T read(String name, ContentReader<T> reader) throws IOException {
    requireAvailable();
    return reader.read(InputStream.nullInputStream());
  }

  @Override
  public void touch(String name) {
    requireAvailable();
    objects.put(name, now);
  }

  @Override
  public void write(String name, byte[] content) {
    touch(name);
  }

  @Override
  public void upload(String name, Path file) {
    touch(name);
  }

  @Override
  public void abortUploads(String folder) {}

  @Override
  public void delete(String name) {
    requireAvailable();
    objects.remove(name);
  }

  @Override
  public void close() {}
}
