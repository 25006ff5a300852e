package io.capstan.server.strong.raft;

import io.capstan.server.strong.log.LogDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/**
 * The file of an open log segment, with its size and position cached. Ratis asks for both before
 * every entry. After an {@code fstat}, Linux 6.13 and later give the next write a new modification
 * time, so the sync may have to write the inode too.
 *
 * <p>Supports only the operations of Ratis's log writer. One thread writes; another may close the
 * file.
 */
final class SegmentChannel extends FileChannel {
  private final FileChannel file;
  private final LogDisk disk;
  private final Runnable afterSync;
  private long size;
  private volatile long position;

  SegmentChannel(FileChannel file, LogDisk disk, Runnable afterSync) throws IOException {
    this.afterSync = afterSync;
    this.disk = disk;
    this.file = file;
    this.size = file.size();
    this.position = file.position();
  }

  @Override
  public long size() {
    return size;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    long at = position;
    int written = write(source, at);
    position = at + written;
    return written;
  }

  @Override
  public int write(ByteBuffer source, long at) throws IOException {
    int written = file.write(source, at);
    size = Math.max(size, at + written);
    return written;
  }

  @Override
  public FileChannel truncate(long length) throws IOException {
    file.truncate(length);
    size = Math.min(size, length);
    if (position > length) {
      position = length;
    }
    return this;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    disk.sync(file, metadata);
    afterSync.run();
  }

  @Override
  protected void implCloseChannel() throws IOException {
    file.close();
  }

  @Override
  public int read(ByteBuffer target) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long read(ByteBuffer[] targets, int offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public int read(ByteBuffer target, long from) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileChannel position(long other) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferTo(long from, long count, WritableByteChannel target) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long at, long count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long from, long length) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock lock(long from, long length, boolean shared) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock tryLock(long from, long length, boolean shared) {
    throw new UnsupportedOperationException();
  }
}
