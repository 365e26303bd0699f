package io.coppice.keeper.raft;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Objects;

/**
 * Writes this member's snapshots in the background, and moves snapshot files between members. It
 * does this outside MicroRaft, which would serialize on its own thread and keep the bytes in
 * memory.
 */
final class SnapshotStore {
  private static final System.Logger LOG = System.getLogger(SnapshotStore.class.getName());
  private static final int PIECE_BYTES = 1 << 20;
  private static final long RETRY_FETCH_MILLIS = 500;
  private static final long RETRY_WRITE_MILLIS = 10_000;

  private final Disk disk;
  private final Snapshots files;
  private final Host host;
  private final Loop loop;
  private final Changelog changelog;
  private Snapshots.Key latest = new Snapshots.Key(0, 0);
  private Snapshot unwritten;
  private boolean writing;
  private long writtenCount;
  private Download download;
  private long downloadCount;

  private static final class Download {
    int source;
    Snapshots.Key key;
    String path;
    WritableFile file;
    long askedMillis;
    Loop.Task then;

    /** Set when the file has been received and checked. */
    Snapshot snapshot;
  }

  SnapshotStore(Disk disk, Snapshots files, Host host, Loop loop, Changelog changelog) {
    this.disk = disk;
    this.files = files;
    this.host = host;
    this.loop = loop;
    this.changelog = changelog;
  }

  /** The newest snapshot, whose file may still be on its way. */
  Snapshots.Key latest() {
    return latest;
  }

  void loaded(Snapshot snapshot) {
    latest = Snapshots.Key.of(snapshot);
  }

  long writtenCount() {
    return writtenCount;
  }

  /** Begins to write a snapshot. One that has to wait is dropped when a newer one comes. */
  void write(Snapshot snapshot) {
    loaded(snapshot);
    unwritten = snapshot;
    writeNext();
  }

  private void writeNext() {
    if (writing || unwritten == null) {
      return;
    }
    Snapshot snapshot = unwritten;
    unwritten = null;
    writing = true;
    host.background(
        () -> {
          try {
            files.write(snapshot);
            long neededAfter = files.prune();
            loop.later(() -> written(neededAfter));
          } catch (IOException | RuntimeException | Error e) {
            loop.later(() -> writeFailed(snapshot, e));
          }
        });
  }

  private void written(long neededAfter) {
    writing = false;
    writtenCount++;
    try {
      if (neededAfter > 0) {
        changelog.compact(neededAfter);
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot delete an old segment of the changelog: " + e);
    }
    writeNext();
  }

  /** The changelog still has everything, so the replica goes on. */
  private void writeFailed(Snapshot snapshot, Throwable cause) {
    LOG.log(
        System.Logger.Level.WARNING,
        "cannot write the snapshot at index " + snapshot.index() + ", will try again: " + cause);
    unwritten = unwritten == null ? snapshot : unwritten;
    loop.after(
        RETRY_WRITE_MILLIS,
        () -> {
          writing = false;
          writeNext();
        });
  }

  /**
   * Answers another member. A file that is not there yet gets no answer, and is asked for again.
   */
  void serve(int member, Message.Fetch fetch) {
    try (ReadableFile file = disk.open(fetch.key().path())) {
      long left = fetch.offset() < 0 ? 0 : Math.max(0, file.sizeBytes() - fetch.offset());
      byte[] bytes = new byte[(int) Math.min(PIECE_BYTES, left)];
      if (left > 0) {
        file.read(fetch.offset(), ByteBuffer.wrap(bytes));
      }
      host.send(member, new Message.Piece(fetch.key(), fetch.offset(), bytes).encode());
    } catch (IOException e) {
      LOG.log(
          e instanceof NoSuchFileException
              ? System.Logger.Level.DEBUG
              : System.Logger.Level.WARNING,
          "cannot send a snapshot: " + e);
    }
  }

  /**
   * Fetches and checks a snapshot, then runs a task, which may call {@link #adopt}. A later call
   * replaces the task, or the whole download if it names another snapshot or member.
   */
  void fetch(int source, Snapshots.Key key, Loop.Task then) throws IOException {
    if (download != null && download.key.equals(key) && download.snapshot != null) {
      then.run();
      return;
    }
    if (download == null || !download.key.equals(key) || download.source != source) {
      cancel();
      download = new Download();
      download.source = source;
      download.key = key;
      download.path = Snapshots.incomingPath(++downloadCount);
      download.file = disk.create(download.path);
      ask();
    }
    download.then = then;
  }

  private void ask() {
    download.askedMillis = host.nowMillis();
    host.send(download.source, new Message.Fetch(download.key, download.file.sizeBytes()).encode());
  }

  void receive(int source, Message.Piece piece) throws IOException {
    Download current = download;
    if (current == null
        || current.file == null
        || current.source != source
        || !current.key.equals(piece.key())
        || current.file.sizeBytes() != piece.offset()) {
      return;
    }
    if (piece.bytes().length > 0) {
      current.file.write(ByteBuffer.wrap(piece.bytes()));
      ask();
      return;
    }
    WritableFile file = current.file;
    current.file = null;
    host.background(
        () -> {
          try (file) {
            file.sync();
            Snapshot snapshot = files.read(current.path, current.key);
            loop.later(() -> received(current, snapshot));
          } catch (IOException | RuntimeException | Error e) {
            loop.later(() -> receiveFailed(current, e));
          }
        });
  }

  private void received(Download finished, Snapshot snapshot) throws IOException {
    if (finished == download) {
      finished.snapshot = snapshot;
      finished.then.run();
    }
  }

  private void receiveFailed(Download failed, Throwable cause) throws IOException {
    if (failed == download) {
      cancel();
      if (!(cause instanceof EngineException engine && engine.code() == ErrorCode.CORRUPTED_DATA)) {
        throw new IOException(
            "cannot load the snapshot of member " + failed.source + ": " + cause, cause);
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "refused the snapshot of member " + failed.source + ": " + cause.getMessage());
    }
  }

  /** Makes the fetched snapshot this member's newest, durably. */
  Snapshot adopt() throws IOException {
    Snapshot snapshot = Objects.requireNonNull(download.snapshot);
    files.adopt(download.path, download.key);
    download = null;
    unwritten = null;
    loaded(snapshot);
    return snapshot;
  }

  /** Repeats a request that got no answer, and drops a download that the log has overtaken. */
  void tick(long committedIndex) throws IOException {
    if (download != null && download.key.index() <= committedIndex) {
      cancel();
    } else if (download != null
        && download.file != null
        && host.nowMillis() - download.askedMillis >= RETRY_FETCH_MILLIS) {
      ask();
    }
  }

  void cancel() throws IOException {
    Download old = download;
    download = null;
    if (old != null) {
      if (old.file != null) {
        old.file.close();
      }
      files.discard(old.path);
    }
  }
}
