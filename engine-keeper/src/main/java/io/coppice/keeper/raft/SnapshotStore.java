package io.coppice.keeper.raft;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.state.TreeSync;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.Snapshots;
import io.coppice.keeper.wire.MalformedPacketException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Writes this member's snapshots in the background, and moves snapshot files between members. It
 * does this outside MicroRaft, which would serialize on its own thread and keep the bytes in
 * memory.
 */
final class SnapshotStore {
  private static final System.Logger LOG = System.getLogger(SnapshotStore.class.getName());
  private static final int PIECE_BYTES = 1 << 20;
  private static final long KEEP_SOURCE_MILLIS = 30_000;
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
  private SnapshotDownload download;
  private long downloadCount;

  /**
   * MicroRaft may still send the entries after this index. It starts with none before a snapshot.
   */
  private long sendableAfter = Long.MAX_VALUE;

  /** The newest snapshot, for members that want its differences or a full file. */
  private Snapshot newest;

  private boolean writingFull;

  private boolean indexing;

  /** For each member, a request that is served again when the background has done its part. */
  private final Map<Integer, Runnable> waiting = new TreeMap<>();

  /** The index of {@link #newest}, once a member has asked for it. */
  private TreeSync.Source source;

  private long askedMillis;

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
    newest = snapshot;
    source = null;
  }

  /** Keeps the entries after this index in the changelog, also if no snapshot needs them. */
  void keepLogAfter(long index) {
    sendableAfter = index;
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
        changelog.compact(Math.min(neededAfter, sendableAfter));
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot delete an old segment of the changelog: " + e);
    }
    writeNext();
    serveWaiting();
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

  /** Answers another member. A request for the newest file waits until that is written. */
  void serve(int member, Message.Fetch fetch) {
    waiting.remove(member);
    if (fetch.key().equals(latest)
        && newest.tree().digestVersion() != 0
        && fetch.ownZnodes() > newest.tree().znodeCount() / 2) {
      host.send(member, new Message.Offer(latest, newest.membership()).encode());
      index();
      return;
    }
    try (ReadableFile file = disk.open(fetch.key().path())) {
      long left = fetch.offset() < 0 ? 0 : Math.max(0, file.sizeBytes() - fetch.offset());
      byte[] bytes = new byte[(int) Math.min(PIECE_BYTES, left)];
      if (left > 0) {
        file.read(fetch.offset(), ByteBuffer.wrap(bytes));
      }
      host.send(member, new Message.Piece(fetch.key(), fetch.offset(), bytes).encode());
    } catch (NoSuchFileException e) {
      if (fetch.key().equals(latest)) {
        waiting.put(member, () -> serve(member, fetch));
        if (!writing && !writingFull) {
          writeFull(newest);
        }
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot send a snapshot: " + e);
    }
  }

  /** A member needs a full file of a snapshot that is incremental here. */
  private void writeFull(Snapshot snapshot) {
    writingFull = true;
    host.background(
        () -> {
          try {
            files.writeFull(snapshot);
            loop.later(
                () -> {
                  writingFull = false;
                  serveWaiting();
                });
          } catch (IOException | RuntimeException | Error e) {
            LOG.log(
                System.Logger.Level.WARNING, "cannot write a snapshot for another member: " + e);
            loop.later(() -> loop.after(RETRY_WRITE_MILLIS, () -> writingFull = false));
          }
        });
  }

  /** Answers another member. A question about an older snapshot gets no answer. */
  void serve(int member, Message.Question question) {
    waiting.remove(member);
    if (!question.key().equals(latest)) {
      return;
    }
    index();
    if (source == null) {
      waiting.put(member, () -> serve(member, question));
      return;
    }
    try {
      host.send(
          member,
          new Message.Answer(latest, question.number(), source.answer(question.bytes())).encode());
    } catch (MalformedPacketException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot answer member " + member + ": " + e);
    }
  }

  private void index() {
    askedMillis = host.nowMillis();
    if (source != null || indexing) {
      return;
    }
    indexing = true;
    Snapshot snapshot = newest;
    host.background(
        () -> {
          try {
            TreeSync.Source built = new TreeSync.Source(snapshot.tree());
            loop.later(
                () -> {
                  indexing = false;
                  source = Snapshots.Key.of(snapshot).equals(latest) ? built : null;
                  serveWaiting();
                });
          } catch (RuntimeException | Error e) {
            LOG.log(
                System.Logger.Level.WARNING, "cannot index a snapshot for another member: " + e);
            loop.later(() -> loop.after(RETRY_WRITE_MILLIS, () -> indexing = false));
          }
        });
  }

  private void serveWaiting() {
    List.copyOf(waiting.values()).forEach(Runnable::run);
  }

  /**
   * Fetches and checks a snapshot, then runs a task, which may call {@link #adopt}. A later call
   * replaces the task, or the whole download if it names another snapshot or member.
   *
   * @param own a tree from which only the differences need to be fetched
   */
  void fetch(int from, Snapshots.Key key, Optional<Tree> own, Loop.Task then) throws IOException {
    if (download == null || !download.serves(from, key)) {
      cancel();
      download =
          new SnapshotDownload(
              disk,
              files,
              host,
              loop,
              from,
              key,
              ++downloadCount,
              own.filter(tree -> tree.digestVersion() != 0));
    }
    download.then(then);
  }

  /** Takes a piece, an offer or an answer. */
  void receive(int from, Message.Transfer message) throws IOException {
    if (download != null) {
      download.receive(from, message);
    }
  }

  /** Makes the fetched snapshot this member's newest, durably. */
  Snapshot adopt() throws IOException {
    Snapshot snapshot = download.adopt();
    download = null;
    unwritten = null;
    loaded(snapshot);
    return snapshot;
  }

  /** Repeats a request that got no answer, and drops a download that the log has overtaken. */
  void tick(long committedIndex) throws IOException {
    if (download != null && download.key().index() <= committedIndex) {
      cancel();
    } else if (download != null) {
      download.tick();
    }
    if (host.nowMillis() - askedMillis > KEEP_SOURCE_MILLIS) {
      source = null;
    }
  }

  void cancel() throws IOException {
    SnapshotDownload old = download;
    download = null;
    if (old != null) {
      old.cancel();
    }
  }
}
