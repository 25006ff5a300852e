package io.capstan.server.storage.files;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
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
    if (Files.isDirectory(directory)) {
      return;
    }
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null) {
      createShared(parent);
    }
    Files.createDirectories(directory, PrivateFiles.directory(directory));
    forceDirectory(parent);
  }

  /** Creates a parent directory with the usual permissions: other users' nodes may be in it too. */
  private static void createShared(Path directory) throws IOException {
    Path parent = directory.getParent();
    if (parent != null && !Files.isDirectory(directory)) {
      createShared(parent);
      Files.createDirectories(directory);
      forceDirectory(parent);
    }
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
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    try (FileChannel channel =
        PrivateFiles.open(temporary, Set.of(CREATE, WRITE, TRUNCATE_EXISTING))) {
      ByteBuffer remaining = ByteBuffer.wrap(content);
      while (remaining.hasRemaining()) {
        channel.write(remaining);
      }
      // Sync before the rename, or the name could survive a power loss without the content.
      channel.force(true);
    } catch (IOException e) {
      var unused = temporary.toFile().delete(); // it may be what has filled the disk
      throw e;
    }
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    forceDirectory(file.toAbsolutePath().getParent());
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

  /** Syncs a directory to make its entries durable. */
  private static void forceDirectory(@Nullable Path directory) throws IOException {
    if (directory != null) {
      try (FileChannel channel = FileChannel.open(directory, READ)) {
        channel.force(true);
      }
    }
  }
}
