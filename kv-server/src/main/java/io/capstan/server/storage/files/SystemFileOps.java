package io.capstan.server.storage.files;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** File operations on the real file system. Thread-safe. */
final class SystemFileOps implements FileOps {
  private record Disk(Path path, FileStore store) {}

  private volatile @Nullable Disk lastDisk;

  @Override
  public void createDirectories(Path directory) throws IOException {
    DurableFiles.createDirectories(directory, PrivateFiles.directory(directory));
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.map(entry -> String.valueOf(entry.getFileName())).toList();
    }
  }

  @Override
  public Optional<byte[]> read(Path file) throws IOException {
    try {
      return Optional.of(Files.readAllBytes(file));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  @Override
  public byte[] read(Path file, int offset, int length) throws IOException {
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      byte[] part = new byte[length];
      in.seek(offset);
      in.readFully(part);
      return part;
    }
  }

  @Override
  public void writeAtomically(Path file, byte[] content) throws IOException {
    DurableFiles.replace(file, content, PrivateFiles.file(file));
  }

  @Override
  public void delete(Path file) throws IOException {
    Files.deleteIfExists(file);
  }

  @Override
  public long usableBytes(Path path) throws IOException {
    return store(path).getUsableSpace();
  }

  @Override
  public long totalBytes(Path path) throws IOException {
    return store(path).getTotalSpace();
  }

  /** Returns the path's file store, cached because the lookup reads the whole mount table. */
  private FileStore store(Path path) throws IOException {
    Disk cached = lastDisk;
    if (cached == null || !cached.path().equals(path)) {
      cached = new Disk(path, Files.getFileStore(path));
      lastDisk = cached;
    }
    return cached.store();
  }

  @Override
  public Optional<Lock> lock(Path file) throws IOException {
    FileChannel channel = PrivateFiles.open(file, Set.of(CREATE, WRITE));
    FileLock lock = tryLock(channel);
    if (lock == null) {
      channel.close();
      return Optional.empty();
    }
    return Optional.of(channel::close);
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      return null;
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }
}
