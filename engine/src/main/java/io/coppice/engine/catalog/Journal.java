package io.coppice.engine.catalog;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Changes several small files and names of directories as one: either all changes are there after a
 * crash or an error, or none.
 *
 * <p>The new contents are written to temporary files first, so that nothing later needs space. Then
 * all changes are written to one file, whose rename commits them. That file is carried out and
 * deleted. Carrying it out again changes nothing, so that a crash in between is mended by {@link
 * #recover}. The file {@code coppice.journal} has a line {@code coppice journal 1}, then for each
 * change {@code write BYTES PATH} and that many bytes and a line feed, {@code delete PATH}, or
 * {@code rename BYTES PATH} and as many bytes of the new path and a line feed. A line {@code disk
 * NAME} before a rename says that both paths are on that disk instead of the data directory.
 *
 * <p>An error after the commit does not undo it. The step is repeated, and if the disk keeps
 * failing, the remaining steps wait for {@link #finish}.
 *
 * <p>Guarded by the catalog's lock, except {@link #progress} and {@link #failure}.
 */
final class Journal {
  static final String FILE = "coppice.journal";

  private static final String HEADER = "coppice journal 1";
  private static final int LIMIT_BYTES = 256 << 20;

  private static final int MAX_ATTEMPTS = 3;
  private static final System.Logger LOG = System.getLogger(Journal.class.getName());

  private final Disk disk;
  private final Map<String, Disk> others;
  private Deque<Step> remaining = new ArrayDeque<>();
  private volatile Progress progress = Progress.FINISHED;
  private volatile Optional<IOException> failure = Optional.empty();

  /** How far the last committed change has come. */
  enum Progress {
    /** A restart carries it out, but a power cut may undo it. */
    COMMITTED,
    /** It survives a power cut, but the files are not changed yet. */
    DURABLE,
    /** The files are changed, and only the journal is left. */
    CARRIED_OUT,
    FINISHED
  }

  private interface Step {
    void run() throws IOException;
  }

  Journal(Disk disk, Map<String, Disk> others) {
    this.disk = disk;
    this.others = others;
  }

  /**
   * What becomes of one file or directory.
   *
   * @param content what a file is to hold; absent if it is to go or gets another name
   * @param to another name
   * @param disk the name of the disk, for a rename outside the data directory
   */
  record Change(String path, Optional<String> content, Optional<String> to, Optional<String> disk) {
    Change on(Optional<String> other) {
      return new Change(path, content, to, other);
    }

    static Change write(String path, String content) {
      return new Change(path, Optional.of(content), Optional.empty(), Optional.empty());
    }

    static Change delete(String path) {
      return new Change(path, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** The caller has made sure that nothing has the new name. */
    static Change rename(String path, String to) {
      return new Change(path, Optional.empty(), Optional.of(to), Optional.empty());
    }
  }

  /**
   * Commits all changes and carries them out, as far as {@link #progress} then says.
   *
   * @throws IOException if nothing has changed
   */
  void apply(List<Change> given) throws IOException {
    finish();
    List<Change> changes = new ArrayList<>();
    for (Change change : given) {
      changes.add(
          change.to().isPresent() && change.disk().isEmpty()
              ? change.on(holder(change.path()))
              : change);
    }
    boolean oneFile = changes.size() == 1 && changes.get(0).content().isPresent();
    String committing = oneFile ? changes.get(0).path() : FILE;
    // A full heap must not leave a committed change with only some of its steps.
    Deque<Step> steps = oneFile ? new ArrayDeque<>() : plan(changes);
    steps.addFirst(() -> disk.syncDirectory(DiskPath.parent(committing)));
    steps.addFirst(() -> carryOut(Change.write(committing, "")));
    List<String> staged = new ArrayList<>();
    try {
      Set<Directory> sources = new TreeSet<>(Directory.ORDER);
      for (Change change : changes) {
        if (change.content().isPresent()) {
          stage(change.path(), bytes(change), staged);
        } else if (change.to().isPresent()) {
          sources.add(Directory.above(change, change.path()));
        }
      }
      for (Directory directory : sources) {
        sync(directory); // what is to get another name must have the one it has
      }
      if (!oneFile) {
        stage(FILE, write(changes), staged);
      }
      if (commits(temporary(committing), committing)) {
        steps.removeFirst();
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      for (String path : staged) {
        try {
          deleteIfExists(path);
        } catch (IOException left) {
          e.addSuppressed(left);
        }
      }
      throw e;
    }
    remaining = steps;
    progress = Progress.COMMITTED;
    try {
      finish();
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.ERROR,
          "a committed change of the catalog waits for the disk: {0}",
          IoFailures.describe(e));
    }
  }

  /** Returns false if the heap ran out, before or after the rename. A step then repeats it. */
  private boolean commits(String from, String to) throws IOException {
    try {
      disk.replace(from, to);
      return true;
    } catch (OutOfMemoryError e) {
      return false;
    }
  }

  /** A directory of the data directory or of another disk. */
  private record Directory(Optional<String> disk, String path) {
    static final Comparator<Directory> ORDER =
        Comparator.comparing((Directory one) -> one.disk().orElse(""))
            .thenComparing(Directory::path);

    static Directory above(Change change, String path) {
      return new Directory(change.disk(), DiskPath.parent(path));
    }
  }

  private void sync(Directory directory) throws IOException {
    disk(directory.disk()).syncDirectory(directory.path());
  }

  private Disk disk(Optional<String> name) {
    return name.map(others::get).orElse(disk);
  }

  /** The other disk that has a path, if one has. */
  private Optional<String> holder(String path) throws IOException {
    if (others.isEmpty() || disk.exists(path)) {
      return Optional.empty();
    }
    Optional<IOException> failed = Optional.empty();
    for (Map.Entry<String, Disk> other : others.entrySet()) {
      try {
        if (other.getValue().exists(path)) {
          return Optional.of(other.getKey());
        }
      } catch (IOException e) {
        failed = Optional.of(e); // it may be a disk of other tables
      }
    }
    throw failed.orElseGet(() -> new NoSuchFileException(disk.describe(path)));
  }

  /** A rename on a disk that is away would pass for one that is done. */
  private void requireDisk(Change change) throws IOException {
    String name = change.disk().orElseThrow();
    if (!others.containsKey(name) || !others.get(name).exists(DiskPath.parent(change.path()))) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_DISK,
          "%s records an interrupted change of %s on disk %s, which is not available;"
              + " configure and mount that disk, and start again",
          disk.describe(FILE),
          change.path(),
          name);
    }
  }

  Progress progress() {
    return progress;
  }

  /** The error at which the last change has stopped; empty if it is finished. */
  Optional<IOException> failure() {
    return failure;
  }

  /** Runs the steps that a committed change has left. */
  void finish() throws IOException {
    for (int failures = 0; !remaining.isEmpty(); ) {
      try {
        remaining.getFirst().run();
        remaining.removeFirst();
      } catch (IOException | OutOfMemoryError e) {
        IOException cause = e instanceof IOException known ? known : new IOException(e);
        failure = Optional.of(cause);
        if (++failures == MAX_ATTEMPTS) {
          throw cause;
        }
      }
    }
    failure = Optional.empty();
    progress = Progress.FINISHED;
  }

  /** The changes that are committed and may not be carried out; empty without a journal. */
  static Optional<List<Change>> stored(Disk disk) throws IOException {
    try {
      return Optional.of(read(disk.readAll(FILE, LIMIT_BYTES), disk.describe(FILE)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Finishes what a crash interrupted; says whether there was something. */
  boolean recover() throws IOException {
    Optional<List<Change>> stored = stored(disk);
    if (stored.isEmpty()) {
      return false;
    }
    List<Change> changes = stored.get();
    for (Change change : changes) {
      if (change.content().isPresent()) {
        stage(change.path(), bytes(change), new ArrayList<>());
      } else if (change.disk().isPresent()) {
        requireDisk(change);
      }
    }
    disk.syncDirectory(""); // the process may have ended before it made the journal durable
    remaining = plan(changes);
    finish();
    return true;
  }

  private static byte[] bytes(Change change) {
    return change.content().orElseThrow().getBytes(StandardCharsets.UTF_8);
  }

  private static String temporary(String path) {
    return path + AtomicFile.TEMPORARY_SUFFIX;
  }

  private void stage(String path, byte[] content, List<String> staged) throws IOException {
    staged.add(temporary(path));
    deleteIfExists(temporary(path));
    try (WritableFile file = disk.create(temporary(path))) {
      file.write(ByteBuffer.wrap(content));
      file.sync();
    }
  }

  /** The steps that carry out a durable journal. Each can be repeated. */
  private Deque<Step> plan(List<Change> changes) {
    Deque<Step> steps = new ArrayDeque<>();
    steps.add(() -> progress = Progress.DURABLE);
    Set<Directory> changed = new TreeSet<>(Directory.ORDER);
    for (Change change : changes) {
      changed.add(Directory.above(change, change.path()));
      change.to().ifPresent(to -> changed.add(Directory.above(change, to)));
      steps.add(() -> carryOut(change));
    }
    steps.add(() -> progress = Progress.CARRIED_OUT);
    for (Directory directory : changed) {
      steps.add(() -> sync(directory));
    }
    steps.add(() -> deleteIfExists(FILE));
    steps.add(() -> disk.syncDirectory(""));
    return steps;
  }

  private void carryOut(Change change) throws IOException {
    if (change.content().isEmpty() && change.to().isEmpty()) {
      deleteIfExists(change.path());
      return;
    }
    String from = change.to().isPresent() ? change.path() : temporary(change.path());
    try {
      if (change.to().isPresent()) {
        disk(change.disk()).rename(from, change.to().get());
      } else {
        disk.replace(from, change.path());
      }
    } catch (NoSuchFileException | FileAlreadyExistsException e) {
      if (disk(change.disk()).exists(from)) { // else it has the other name already
        throw e;
      }
    }
  }

  private void deleteIfExists(String path) throws IOException {
    try {
      disk.delete(path);
    } catch (NoSuchFileException e) {
      return;
    }
  }

  private static byte[] write(List<Change> changes) {
    StringBuilder out = new StringBuilder(HEADER).append('\n');
    for (Change change : changes) {
      change.disk().ifPresent(name -> out.append("disk ").append(name).append('\n'));
      if (change.content().or(change::to).isPresent()) {
        String content = change.content().or(change::to).get();
        out.append(change.to().isPresent() ? "rename " : "write ")
            .append(content.getBytes(StandardCharsets.UTF_8).length)
            .append(' ')
            .append(change.path())
            .append('\n')
            .append(content)
            .append('\n');
      } else {
        out.append("delete ").append(change.path()).append('\n');
      }
    }
    return out.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static List<Change> read(byte[] bytes, String place) {
    Lines lines = new Lines(bytes, place);
    if (!lines.next().equals(HEADER)) {
      throw lines.unexpected("the line '" + HEADER + "'");
    }
    List<Change> changes = new ArrayList<>();
    while (!lines.atEnd()) {
      String line = lines.next();
      Optional<String> on = Optional.empty();
      if (line.startsWith("disk ")) {
        on = Optional.of(line.substring("disk ".length()));
        line = lines.next();
      }
      String[] words = line.split(" ", 3);
      if (line.startsWith("delete ")) {
        changes.add(Change.delete(DiskPath.checkBelow(line.substring("delete ".length()))));
        continue;
      }
      boolean sized = words.length == 3 && words[1].matches("[0-9]{1,9}");
      if (sized && (words[0].equals("write") || words[0].equals("rename"))) {
        String path = DiskPath.checkBelow(words[2]);
        String content = lines.bytes(Integer.parseInt(words[1]));
        changes.add(
            words[0].equals("write")
                ? Change.write(path, content)
                : Change.rename(path, DiskPath.checkBelow(content)).on(on));
      } else {
        throw lines.unexpected("a line 'write BYTES PATH', 'rename BYTES PATH' or 'delete PATH'");
      }
    }
    return changes;
  }

  private static final class Lines {
    private final byte[] bytes;
    private final String place;
    private int at;

    Lines(byte[] bytes, String place) {
      this.bytes = bytes;
      this.place = place;
    }

    boolean atEnd() {
      return at == bytes.length;
    }

    String next() {
      int end = at;
      while (end < bytes.length && bytes[end] != '\n') {
        end++;
      }
      if (end == bytes.length) {
        throw unexpected("a line that ends");
      }
      String line = new String(bytes, at, end - at, StandardCharsets.UTF_8);
      at = end + 1;
      return line;
    }

    String bytes(int count) {
      if (count >= bytes.length - at || bytes[at + count] != '\n') {
        throw unexpected(count + " bytes and a line feed");
      }
      String content = new String(bytes, at, count, StandardCharsets.UTF_8);
      at += count + 1;
      return content;
    }

    EngineException unexpected(String expected) {
      return EngineException.of(
          ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED,
          "the journal %s is damaged at byte %d: expected %s. A crash cannot cause this,"
              + " so check the disk, and restore the directory from a backup",
          place,
          at,
          expected);
    }
  }
}
