package io.coppice.backup;

import io.coppice.backup.io.Scratch;
import io.coppice.backup.manifest.BackupChain;
import io.coppice.backup.manifest.Copier;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.SubDisk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.duty.Cancellation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.NoSuchFileException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The files of a backup under the names that its manifest gives them. Thread-safe. */
final class BackupDisk implements Disk {
  private final BackupChain chain;
  private final Scratch scratch;

  /** The scratch paths of files that can't be read in place. Its monitor guards the chain. */
  private final Map<String, String> copies = new HashMap<>();

  BackupDisk(BackupChain chain, Scratch scratch) {
    this.chain = chain;
    this.scratch = scratch;
  }

  private FileInfo file(String path) throws NoSuchFileException {
    return chain.find(path).orElseThrow(() -> new NoSuchFileException(describe(path)));
  }

  @Override
  public ReadableFile open(String path) throws IOException {
    FileInfo file = file(path);
    synchronized (copies) {
      if (!copies.containsKey(path)) {
        Optional<SeekableByteChannel> inPlace = chain.openInPlace(file);
        if (inPlace.isPresent()) {
          return new InPlace(inPlace.get(), file.content().sizeBytes());
        }
        String copy = scratch.newPath();
        try (WritableFile out = scratch.disk().create(copy)) {
          chain.read(file, new Copier(bytes -> Cancellation.current().check()), out::write);
        }
        copies.put(path, copy);
      }
      return scratch.disk().open(copies.get(path));
    }
  }

  private record InPlace(SeekableByteChannel channel, long sizeBytes) implements ReadableFile {
    @Override
    public synchronized int read(long offset, ByteBuffer target) throws IOException {
      int start = target.position();
      channel.position(offset);
      while (target.hasRemaining() && channel.read(target) >= 0) {
        // A channel may give fewer bytes than it has.
      }
      return target.position() - start;
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  @Override
  public byte[] readAll(String path, int limitBytes) throws IOException {
    long sizeBytes = sizeBytes(path);
    if (sizeBytes > limitBytes) {
      throw new IOException(describe(path) + " has more than " + limitBytes + " bytes");
    }
    ByteBuffer all = ByteBuffer.allocate((int) sizeBytes);
    synchronized (copies) {
      chain.read(file(path), new Copier(bytes -> {}), all::put);
    }
    return all.array();
  }

  @Override
  public boolean exists(String path) {
    return chain.find(path).isPresent() || !list(path).isEmpty();
  }

  @Override
  public long sizeBytes(String path) throws IOException {
    return file(path).content().sizeBytes();
  }

  /** A manifest lists only files, so an absent directory is an empty one. */
  @Override
  public List<Entry> list(String directory) {
    return Stream.concat(
            chain.filesIn(directory).stream()
                .map(file -> new Entry(file.file(), false, file.content().sizeBytes())),
            chain.subdirectories(directory).stream().map(name -> new Entry(name, true, 0)))
        .sorted(Comparator.comparing(Entry::name))
        .toList();
  }

  @Override
  public long freeBytes() {
    return 0;
  }

  @Override
  public Disk within(String directory) {
    return new SubDisk(this, directory);
  }

  @Override
  public String describe(String path) {
    return DiskPath.join(chain.describe(), path);
  }

  private IOException readOnly(String path) {
    return new IOException("can't change " + describe(path) + ": it is in a backup");
  }

  @Override
  public WritableFile create(String path) throws IOException {
    throw readOnly(path);
  }

  @Override
  public void createDirectories(String directory) throws IOException {
    throw readOnly(directory);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    throw readOnly(from);
  }

  @Override
  public void replace(String from, String to) throws IOException {
    throw readOnly(to);
  }

  @Override
  public void link(String from, String to) throws IOException {
    throw readOnly(to);
  }

  @Override
  public void delete(String path) throws IOException {
    throw readOnly(path);
  }

  @Override
  public void deleteRecursively(String directory) throws IOException {
    throw readOnly(directory);
  }

  @Override
  public void syncDirectory(String directory) throws IOException {
    throw readOnly(directory);
  }
}
