package io.coppice.base.object;

import io.coppice.base.disk.WritableFile;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.object.ObjectFile.Piece;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A file of an {@link ObjectDisk} that is being written. Its metadata file stays empty until its
 * object exists. A further object begins after a sync, and at the size that the store takes in one.
 * Confined to one thread.
 */
final class ObjectWriter implements WritableFile {
  private final ObjectDisk disk;
  private final String path;
  private final WritableFile text;
  private final List<Piece> pieces = new ArrayList<>();

  /** The whole file while it may stay inline, or is small. */
  private final ByteArrayOutputStream head = new ByteArrayOutputStream(0);

  private Optional<ObjectStore.Upload> upload = Optional.empty();

  /** The keys of the objects that no metadata file names yet. The last is that of the upload. */
  private final List<String> unnamed = new ArrayList<>();

  private long uploadBytes;
  private long sizeBytes;
  private long publishedBytes = -1;
  private boolean failed;
  private boolean closed;

  /**
   * @param path from the disk's root
   * @param text the empty local file, which this closes
   */
  ObjectWriter(ObjectDisk disk, String path, WritableFile text) {
    this.disk = disk;
    this.path = path;
    this.text = text;
  }

  private void checkUsable() throws IOException {
    if (closed) {
      throw new ClosedChannelException();
    }
    checkWhole();
  }

  private void checkWhole() throws IOException {
    if (failed) {
      throw new IOException("an earlier write of " + path + " has failed");
    }
  }

  @Override
  public void write(ByteBuffer bytes) throws IOException {
    checkUsable();
    int count = bytes.remaining();
    if (count == 0) {
      return;
    }
    failed = true;
    boolean inline = sizeBytes + count <= disk.inlineBytes();
    if (count > disk.store().maxObjectBytes() - uploadBytes) {
      finishUpload();
    }
    if (!inline && upload.isEmpty()) {
      String key = disk.beginObject();
      unnamed.add(key);
      upload = Optional.of(disk.store().create(key));
      uploadBytes = pieces.isEmpty() ? head.size() : 0;
      upload.get().write(ByteBuffer.wrap(pieces.isEmpty() ? head.toByteArray() : new byte[0]));
    }
    if (inline || sizeBytes + count <= WriteCache.MAX_BYTES) {
      byte[] copy = new byte[count];
      bytes.get(bytes.position(), copy);
      head.writeBytes(copy);
    }
    if (!inline) {
      upload.get().write(bytes);
      uploadBytes += count;
    }
    bytes.position(bytes.limit());
    sizeBytes += count;
    failed = false;
  }

  @Override
  public void sync() throws IOException {
    checkUsable();
    publish(true);
  }

  private void finishUpload() throws IOException {
    if (upload.isEmpty()) {
      return;
    }
    try (ObjectStore.Upload last = upload.get()) {
      upload = Optional.empty();
      last.finish();
    }
    String key = unnamed.get(unnamed.size() - 1);
    pieces.add(new Piece(key, uploadBytes));
    if (pieces.size() == 1 && head.size() == sizeBytes) {
      disk.written(key, head.toByteArray());
    }
  }

  private void publish(boolean sync) throws IOException {
    if (publishedBytes == sizeBytes) {
      return;
    }
    failed = true;
    finishUpload();
    ObjectFile file =
        pieces.isEmpty() ? ObjectFile.ofInline(head.toByteArray()) : ObjectFile.of(pieces);
    List<String> named = List.copyOf(unnamed);
    unnamed.clear(); // a write that fails may have named them all the same
    try {
      if (publishedBytes < 0) {
        text.write(ByteBuffer.wrap(file.print()));
        if (sync) {
          text.sync();
        }
      } else {
        text.close(); // Windows replaces no open file
        disk.rewrite(path, file);
      }
    } finally {
      named.forEach(disk::endObject);
    }
    publishedBytes = sizeBytes;
    failed = false;
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void seal() throws IOException {
    end(true);
  }

  @Override
  public void close() throws IOException {
    end(false);
  }

  private void end(boolean sync) throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    disk.uploads()
        .finish(
            path,
            upload.isPresent() ? disk.store().executor() : Optional.empty(),
            () -> {
              try (text) {
                checkWhole();
                if (upload.isPresent() && Cancellation.current().cancelled()) {
                  Cancellation.current().check();
                }
                publish(sync);
              } finally {
                giveUp();
              }
            });
  }

  private void giveUp() throws IOException {
    try {
      if (upload.isPresent()) {
        upload.get().close();
      }
    } finally {
      unnamed.forEach(disk::giveUpObject);
    }
  }
}
