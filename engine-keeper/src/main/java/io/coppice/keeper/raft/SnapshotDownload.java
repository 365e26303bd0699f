package io.coppice.keeper.raft;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.state.TreeSync;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.Snapshots;
import io.coppice.keeper.wire.MalformedPacketException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;

/**
 * Fetches one snapshot from one member: only what differs from the own tree if both can do that,
 * else the whole file. Either way the result is a checked and synced full file. Confined to the
 * loop.
 */
final class SnapshotDownload {
  private static final System.Logger LOG = System.getLogger(SnapshotDownload.class.getName());
  private static final long RETRY_MILLIS = 500;

  /** After so long without an answer, the whole file is asked for. */
  private static final long SILENCE_MILLIS = 30_000;

  private final Disk disk;
  private final Snapshots files;
  private final Host host;
  private final Loop loop;
  private final int source;
  private final Snapshots.Key key;
  private final String path;

  /** Empty once the whole file is wanted. */
  private Optional<Tree> own;

  /** Null while the background has the file, and afterwards. */
  private WritableFile file;

  private Membership membership;
  private TreeSync.Target target;
  private long questionNumber;

  /** The request that waits for an answer, or null. */
  private byte[] request;

  private long askedMillis;
  private long heardMillis;
  private long movedBytes;
  private Loop.Task then = () -> {};
  private Snapshot snapshot;
  private boolean cancelled;

  private interface Work<T> {
    T run() throws IOException;
  }

  private interface Then<T> {
    void accept(T result) throws IOException;
  }

  SnapshotDownload(
      Disk disk,
      Snapshots files,
      Host host,
      Loop loop,
      int source,
      Snapshots.Key key,
      long number,
      Optional<Tree> own)
      throws IOException {
    this.disk = disk;
    this.files = files;
    this.host = host;
    this.loop = loop;
    this.source = source;
    this.key = key;
    this.own = own;
    path = Snapshots.incomingPath(number);
    // A late answer to another download, also of an earlier process, must not fit.
    questionNumber = host.random().nextLong();
    file = disk.create(path);
    askForPiece();
  }

  Snapshots.Key key() {
    return key;
  }

  /** Whether it will give that snapshot. */
  boolean serves(int member, Snapshots.Key wanted) {
    return !cancelled && key.equals(wanted) && (source == member || snapshot != null);
  }

  /** Sets what runs when the snapshot is there, which may be now. */
  void then(Loop.Task task) throws IOException {
    then = task;
    if (snapshot != null) {
      task.run();
    }
  }

  private void askForPiece() {
    ask(new Message.Fetch(key, file.sizeBytes(), own.map(Tree::znodeCount).orElse(0)).encode());
  }

  private void ask(byte[] message) {
    request = message;
    askedMillis = host.nowMillis();
    heardMillis = askedMillis;
    movedBytes += message.length;
    host.send(source, message);
  }

  void tick() throws IOException {
    if (request != null && membership != null && host.nowMillis() - heardMillis > SILENCE_MILLIS) {
      takeWhole("it does not answer");
    } else if (request != null && host.nowMillis() - askedMillis >= RETRY_MILLIS) {
      askedMillis = host.nowMillis();
      host.send(source, request);
    }
  }

  void receive(int member, Message.Transfer message) throws IOException {
    if (request == null || member != source || !message.key().equals(key)) {
      return;
    }
    if (message instanceof Message.Piece piece
        && membership == null
        && piece.offset() == file.sizeBytes()) {
      append(piece.bytes());
    } else if (message instanceof Message.Offer offer && membership == null && own.isPresent()) {
      membership = offer.membership();
      Tree tree = own.get();
      inBackground(() -> new TreeSync.Target(tree), this::goOn);
    } else if (message instanceof Message.Answer answer
        && target != null
        && answer.number() == questionNumber) {
      movedBytes += answer.bytes().length;
      try {
        target.accept(answer.bytes());
      } catch (MalformedPacketException e) {
        takeWhole(e.getMessage());
        return;
      }
      goOn(target);
    }
  }

  private void append(byte[] bytes) throws IOException {
    own = Optional.empty();
    movedBytes += bytes.length;
    if (bytes.length > 0) {
      file.write(ByteBuffer.wrap(bytes));
      askForPiece();
      return;
    }
    WritableFile whole = file;
    file = null;
    inBackground(
        () -> {
          try (whole) {
            whole.sync();
            return files.read(path, key);
          }
        },
        this::received);
  }

  private void goOn(TreeSync.Target sync) throws IOException {
    target = sync;
    Optional<byte[]> next = sync.request();
    if (next.isPresent()) {
      ask(new Message.Question(key, ++questionNumber, next.get()).encode());
      return;
    }
    closeFile();
    Membership members = membership;
    inBackground(
        () -> {
          Optional<Snapshot> built =
              sync.result().map(tree -> new Snapshot(key.index(), key.term(), members, tree));
          if (built.isPresent()) {
            files.writeTemporary(path, built.get());
          }
          return built;
        },
        built -> {
          if (built.isPresent()) {
            received(built.get());
          } else {
            takeWhole("too much differs");
          }
        });
  }

  private void takeWhole(String why) throws IOException {
    LOG.log(
        System.Logger.Level.INFO, "fetching the whole snapshot of member " + source + ": " + why);
    own = Optional.empty();
    membership = null;
    target = null;
    closeFile();
    files.discard(path);
    file = disk.create(path);
    askForPiece();
  }

  private <T> void inBackground(Work<T> work, Then<T> done) {
    request = null;
    host.background(
        () -> {
          try {
            T result = work.run();
            loop.later(() -> unlessCancelled(() -> done.accept(result)));
          } catch (IOException | RuntimeException | Error e) {
            loop.later(() -> unlessCancelled(() -> failed(e)));
          }
        });
  }

  private void unlessCancelled(Loop.Task task) throws IOException {
    if (cancelled) {
      files.discard(path); // the background may have written it again
    } else {
      task.run();
    }
  }

  private void received(Snapshot complete) throws IOException {
    LOG.log(
        System.Logger.Level.INFO,
        "fetched the %s of member %s at index %s in %s bytes"
            .formatted(
                membership == null ? "snapshot" : "differences", source, key.index(), movedBytes));
    snapshot = complete;
    target = null;
    then.run();
  }

  private void failed(Throwable cause) throws IOException {
    if (cause instanceof MalformedPacketException) {
      takeWhole(cause.getMessage());
      return;
    }
    cancel();
    if (!(cause instanceof EngineException engine && engine.code() == ErrorCode.CORRUPTED_DATA)) {
      throw new IOException("cannot load the snapshot of member " + source + ": " + cause, cause);
    }
    LOG.log(
        System.Logger.Level.WARNING,
        "refused the snapshot of member " + source + ": " + cause.getMessage());
  }

  /** Makes the fetched snapshot this member's newest file, durably. */
  Snapshot adopt() throws IOException {
    Objects.requireNonNull(snapshot);
    files.adopt(path, key);
    return snapshot;
  }

  void cancel() throws IOException {
    cancelled = true;
    request = null;
    closeFile();
    files.discard(path);
  }

  private void closeFile() throws IOException {
    WritableFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }
}
