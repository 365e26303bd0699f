package io.coppice.distributed.spool;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.IoFailures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The files that wait for one destination.
 *
 * <pre>
 *   N.bin               a block that waits; N is a decimal number, and lower ones go first
 *   tmp/N.bin           a file that is being written; never sent from here by the background
 *   current_batch.txt   the numbers of the batch that is being sent, one per line
 *   broken/N.bin        a file that cannot be delivered
 *   broken/N.reason     why, as text; ClickHouse does not write it. If its last line is
 *                       "retry: version 1", the shard refused the file, which is tried again
 *   broken/N.retry      empty; says the same as that line, if the disk was too full for it
 * </pre>
 *
 * <p>The list of waiting files in memory is a cache: {@link #scan} adds what the directory has, and
 * an entry whose file is gone is dropped when its turn comes. Files with other names are ignored.
 *
 * <p>Thread-safe, but only one thread at a time may remove or move files.
 */
public final class SpoolDirectory {
  /** Where files are written before they are linked into place. */
  public static final String TEMPORARY = "tmp";

  /** Where files go that cannot be delivered. */
  public static final String BROKEN = "broken";

  private static final String BATCH = "current_batch.txt";
  private static final String RETRY_LINE = "\nretry: version 1";
  private static final String SUFFIX = ".bin";
  private static final String NUMBER = "0|[1-9][0-9]{0,17}";
  private static final Pattern FILE = Pattern.compile("(" + NUMBER + ")\\.bin");
  private static final Pattern TABLE_NOTE =
      Pattern.compile("(" + NUMBER + ")\\.table1-([0-9a-f_-]+)");
  private static final Pattern LINE = Pattern.compile(NUMBER);
  private static final int MAX_TEXT_BYTES = 16 << 20;
  private static final System.Logger LOG = System.getLogger(SpoolDirectory.class.getName());

  private final Disk disk;
  private final BooleanSupplier syncing;

  /** Sizes in bytes, by number. */
  @GuardedBy("this")
  private final TreeMap<Long, Long> pending = new TreeMap<>();

  @GuardedBy("this")
  private long pendingBytes;

  @GuardedBy("this")
  private Totals broken = new Totals(0, 0);

  /** The files in {@code broken/} that are tried again. */
  @GuardedBy("this")
  private final TreeSet<Long> refused = new TreeSet<>();

  /**
   * The table that has refused each file, from the empty files {@code broken/N.table1-IDENTITY}.
   */
  private final Map<Long, String> refusers = new ConcurrentHashMap<>();

  /** A file, by its number. */
  public record Entry(long number, long sizeBytes) {}

  /** How many files there are, and their size together. */
  public record Totals(long files, long sizeBytes) {}

  /**
   * A directory of which nothing is known before {@link #scan}.
   *
   * @param disk whose root is the directory
   * @param syncing whether changes of names are made durable
   */
  public SpoolDirectory(Disk disk, BooleanSupplier syncing) {
    this.disk = disk;
    this.syncing = syncing;
  }

  /** The disk whose root is this directory. */
  public Disk disk() {
    return disk;
  }

  /** The name of the file with a number. */
  public static String fileName(long number) {
    return number + SUFFIX;
  }

  /** Reads the directory, and returns the highest number that is in use anywhere in it. */
  public long scan() throws IOException {
    long highest = 0;
    for (Entry entry : list("")) {
      added(entry.number(), entry.sizeBytes());
      highest = Math.max(highest, entry.number());
    }
    List<Entry> aside = brokenFiles();
    for (Disk.Entry note :
        disk.exists(BROKEN) && isDirectory(BROKEN) ? disk.list(BROKEN) : List.<Disk.Entry>of()) {
      Matcher name = TABLE_NOTE.matcher(note.name());
      if (name.matches()) {
        refusers.put(Long.valueOf(name.group(1)), name.group(2));
      }
    }
    List<Long> marked = new ArrayList<>();
    for (Entry entry : aside) {
      if (text(reasonPath(entry.number()))
              .filter(text -> text.strip().endsWith(RETRY_LINE))
              .isPresent()
          || disk.exists(retryPath(entry.number()))) {
        marked.add(entry.number());
      }
    }
    synchronized (this) {
      refused.clear();
      refused.addAll(marked);
      broken = new Totals(aside.size(), aside.stream().mapToLong(Entry::sizeBytes).sum());
    }
    for (Entry entry : aside) {
      highest = Math.max(highest, entry.number());
    }
    for (long number : recordedBatch()) {
      highest = Math.max(highest, number);
    }
    return highest;
  }

  /** The waiting files as the disk has them, in order. */
  public List<Entry> pendingFiles() throws IOException {
    return list("");
  }

  /** The files in {@code broken/}, in order. */
  public List<Entry> brokenFiles() throws IOException {
    return list(BROKEN);
  }

  private List<Entry> list(String directory) throws IOException {
    if (!disk.exists(directory) || (!directory.isEmpty() && !isDirectory(directory))) {
      return List.of();
    }
    List<Entry> files = new ArrayList<>();
    for (Disk.Entry entry : disk.list(directory, name -> name.endsWith(SUFFIX))) {
      String name = entry.name();
      if (!entry.directory() && FILE.matcher(name).matches()) {
        long number = Long.parseLong(name, 0, name.length() - SUFFIX.length(), 10);
        files.add(new Entry(number, entry.sizeBytes()));
      } else {
        LOG.log(
            System.Logger.Level.WARNING,
            "{0} is ignored: a spool file is named like 1.bin",
            Destination.masked(disk.describe(directory) + "/" + name));
      }
    }
    files.sort(Comparator.comparingLong(Entry::number));
    return files;
  }

  private boolean isDirectory(String name) throws IOException {
    return disk.list("", name::equals).stream().anyMatch(Disk.Entry::directory);
  }

  /** Notes a file that has been linked into the directory. */
  public synchronized void added(long number, long sizeBytes) {
    Long before = pending.put(number, sizeBytes);
    pendingBytes += sizeBytes - (before == null ? 0 : before);
  }

  /** Notes that a file is no longer there. */
  public synchronized void forget(long number) {
    Long sizeBytes = pending.remove(number);
    pendingBytes -= sizeBytes == null ? 0 : sizeBytes;
  }

  /** The numbers of the first waiting files: at most {@code count}, none above {@code highest}. */
  public synchronized List<Long> first(int count, long highest) {
    List<Long> numbers = new ArrayList<>();
    for (long number : pending.keySet()) {
      if (numbers.size() == count || number > highest) {
        break;
      }
      numbers.add(number);
    }
    return numbers;
  }

  /** The highest number of a waiting file; -1 if none waits. */
  public synchronized long last() {
    return pending.isEmpty() ? -1 : pending.lastKey();
  }

  /** Whether any file waits or is broken. */
  public synchronized boolean hasFiles() {
    return !pending.isEmpty() || broken.files() > 0;
  }

  /** The files that wait. */
  public synchronized Totals pending() {
    return new Totals(pending.size(), pendingBytes);
  }

  /** The files in {@code broken/}. */
  public synchronized Totals broken() {
    return broken;
  }

  /** When the first waiting file was written, in milliseconds since 1970, if that is known. */
  public OptionalLong oldestMillis() {
    List<Long> first = first(1, Long.MAX_VALUE);
    try {
      return first.isEmpty() ? OptionalLong.empty() : disk.modifiedMillis(fileName(first.get(0)));
    } catch (IOException e) {
      return OptionalLong.empty(); // it was sent meanwhile
    }
  }

  /** The numbers in {@code current_batch.txt}; none if that is absent or is no such list. */
  public List<Long> recordedBatch() throws IOException {
    if (disk.exists(BATCH) && isDirectory(BATCH)) {
      return List.of();
    }
    List<String> lines = text(BATCH).orElse("").lines().toList();
    if (!lines.stream().allMatch(line -> LINE.matcher(line).matches())) {
      LOG.log(
          System.Logger.Level.WARNING,
          Destination.masked(disk.describe(BATCH) + " is no list of files and is ignored"));
      return List.of();
    }
    return lines.stream().map(Long::valueOf).distinct().toList();
  }

  /** Removes the file that a crash has left while a batch was being recorded. */
  public void deleteUnrecordedBatch() throws IOException {
    deleteIfExists(BATCH + AtomicFile.TEMPORARY_SUFFIX);
  }

  private Optional<String> text(String path) throws IOException {
    return disk.exists(path) && disk.sizeBytes(path) <= MAX_TEXT_BYTES
        ? Optional.of(new String(disk.readAll(path, MAX_TEXT_BYTES), StandardCharsets.UTF_8))
        : Optional.empty();
  }

  /** Writes {@code current_batch.txt} atomically. */
  public void recordBatch(List<Long> numbers) throws IOException {
    byte[] lines =
        numbers.stream()
            .map(number -> number + "\n")
            .collect(Collectors.joining())
            .getBytes(StandardCharsets.UTF_8);
    if (syncing.getAsBoolean()) {
      AtomicFile.write(disk, BATCH, lines);
    } else {
      write(BATCH + AtomicFile.TEMPORARY_SUFFIX, lines);
      disk.replace(BATCH + AtomicFile.TEMPORARY_SUFFIX, BATCH);
    }
  }

  /** Removes {@code current_batch.txt}. */
  public void forgetBatch() throws IOException {
    deleteIfExists(BATCH);
  }

  /** Unlinks files that their destination has acknowledged. */
  public void remove(List<Long> numbers) throws IOException {
    for (long number : numbers) {
      deleteIfExists(fileName(number));
    }
    sync("");
    numbers.forEach(this::forget);
  }

  /** Moves a file to {@code broken/}, with the reason beside it. */
  public void moveToBroken(long number, String reason) throws IOException {
    moveToBroken(number, reason, false);
  }

  /**
   * Moves a file to {@code broken/}.
   *
   * @param again whether the file is among the {@link #refusedFiles} from now on
   */
  public void moveToBroken(long number, String reason, boolean again) throws IOException {
    moveToBroken(number, reason, again, "");
  }

  /**
   * As {@link #moveToBroken(long, String, boolean)}, with the identity of the table that has
   * refused the file, if known.
   */
  public void moveToBroken(long number, String reason, boolean again, String table)
      throws IOException {
    disk.createDirectories(BROKEN);
    sync("");
    long free = number;
    while (disk.exists(brokenPath(free))) {
      free++;
    }
    long sizeBytes = disk.sizeBytes(fileName(number));
    forgetRetry(free);
    if (!table.isEmpty()) {
      refusers.put(free, table);
      write(refuserPath(free), new byte[0]);
    }
    try {
      write(reasonPath(free), reasonText(reason, again));
    } catch (IOException e) {
      // A full disk must not keep the queue from moving on, which frees space.
      LOG.log(
          System.Logger.Level.WARNING,
          Destination.masked("can't write the reason: " + IoFailures.describe(e)));
      if (again) {
        write(retryPath(free), new byte[0]);
      }
    }
    sync(BROKEN); // first, because a file without its reason would not be tried again
    disk.rename(fileName(number), brokenPath(free));
    synchronized (this) {
      forget(number);
      broken = new Totals(broken.files() + 1, broken.sizeBytes() + sizeBytes);
      if (again) {
        refused.add(free);
      }
    }
    sync(BROKEN);
    sync("");
  }

  /** Why a file is in {@code broken/}, if that was recorded. */
  public Optional<String> reason(long number) throws IOException {
    return text(reasonPath(number)).map(String::strip).map(text -> text.replace(RETRY_LINE, ""));
  }

  /** The identity of the table that has refused a broken file; empty if that is not known. */
  public String refuser(long number) {
    return refusers.getOrDefault(number, "");
  }

  /** Replaces the reason of a file that may still be sent again. */
  public void explain(long number, String reason) throws IOException {
    AtomicFile.write(disk, reasonPath(number), reasonText(reason, true));
  }

  private String refuserPath(long number) {
    return BROKEN + "/" + number + ".table1-" + refuser(number);
  }

  private void forgetRetry(long number) throws IOException {
    deleteIfExists(retryPath(number));
    if (refusers.containsKey(number)) {
      deleteIfExists(refuserPath(number));
      refusers.remove(number);
    }
  }

  private static byte[] reasonText(String reason, boolean again) {
    return (reason.replace(RETRY_LINE, "") + (again ? RETRY_LINE : "") + "\n")
        .getBytes(StandardCharsets.UTF_8);
  }

  /**
   * The numbers of the files in {@code broken/} that the shard has refused and that are tried
   * again, in order.
   */
  public synchronized List<Long> refusedFiles() {
    return List.copyOf(refused);
  }

  /** Whether there are {@link #refusedFiles}. */
  public synchronized boolean hasRefusedFiles() {
    return !refused.isEmpty();
  }

  /** Gives a broken file another reason, and takes it out of the {@link #refusedFiles}. */
  public void giveUp(long number, String reason) throws IOException {
    synchronized (this) {
      refused.remove(number);
    }
    forgetRetry(number);
    write(reasonPath(number), reasonText(reason, false));
    sync(BROKEN);
  }

  /** Deletes a file in {@code broken/}, which may be gone already. */
  public void removeBroken(long number) throws IOException {
    boolean there = disk.exists(brokenPath(number));
    long sizeBytes = there ? disk.sizeBytes(brokenPath(number)) : 0;
    deleteIfExists(brokenPath(number));
    synchronized (this) {
      refused.remove(number);
      broken =
          new Totals(Math.max(0, broken.files() - 1), Math.max(0, broken.sizeBytes() - sizeBytes));
    }
    if (there) {
      sync(BROKEN); // first, because a file without its reason would not be tried again
      deleteIfExists(reasonPath(number));
      forgetRetry(number);
    }
  }

  /** Moves a file from {@code broken/} back into the queue, and returns its number there. */
  public long retry(long number) throws IOException {
    long free = number;
    while (disk.exists(fileName(free))) {
      free++;
    }
    disk.rename(brokenPath(number), fileName(free));
    sync("");
    deleteIfExists(reasonPath(number));
    forgetRetry(number);
    sync(BROKEN);
    return free;
  }

  /** Deletes all waiting and broken files. */
  public void truncate() throws IOException {
    scan();
    remove(first(Integer.MAX_VALUE, Long.MAX_VALUE));
    forgetBatch();
    disk.deleteRecursively(BROKEN);
    sync("");
    synchronized (this) {
      broken = new Totals(0, 0);
      refused.clear();
    }
  }

  /** The path of a file in {@code broken/}. */
  public static String brokenPath(long number) {
    return BROKEN + "/" + fileName(number);
  }

  /** An empty file that stands for {@link #RETRY_LINE} where a full disk has taken no reason. */
  private static String retryPath(long number) {
    return BROKEN + "/" + number + ".retry";
  }

  private static String reasonPath(long number) {
    return BROKEN + "/" + number + ".reason";
  }

  /** Makes the names in the directory durable, if this directory syncs. */
  public void sync() throws IOException {
    sync("");
  }

  private void sync(String directory) throws IOException {
    if (syncing.getAsBoolean()) {
      disk.syncDirectory(directory);
    }
  }

  private void write(String path, byte[] content) throws IOException {
    deleteIfExists(path);
    try (WritableFile file = disk.create(path)) {
      file.write(ByteBuffer.wrap(content));
      if (syncing.getAsBoolean()) {
        file.sync();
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
}
