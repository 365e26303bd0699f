package io.coppice.engine.store;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.hash.SipHash;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which blocks of rows a table has taken: {@code deduplication_logs/deduplication_log_N.txt}, lines
 * of {@code 1}, part and block id for one that was, {@code 2}, part and block id for one that may
 * come again, with tabs between. The last so many count as the table's
 * non_replicated_deduplication_window says.
 *
 * <p>These lines have the id that ClickHouse and earlier releases know. If this release has
 * another, a line of {@code 2}, the part and {@code identity-1:} with that id comes first. To those
 * programs it takes back a block that never was. Before it, such a line with {@code claim-1:} has
 * the id and the note of each of the block's claims.
 *
 * <p>The targets of views know rows by the name of their source's part. A transaction gives that
 * name only at its commit, so the claim {@code holder} has the block number that they have seen. An
 * attached part has that claim too, and {@code level1} with the level of its first name.
 *
 * <p>The claim {@code insert1} identifies the whole insert that has brought a block. {@code whole1}
 * marks a block that a view has got whole, and {@code alias1} has the number that its parts share
 * as their holder. {@code mutated1} marks an attached block, whose rows may have been changed.
 *
 * <p>Adjacent records with the same claim {@code together} leave the window with the last of them.
 *
 * <p>A record is durable before its part is. When a table is opened, records of parts that are not
 * there are taken back: the power went between the two, or the part was dropped. Those of {@link
 * CancelledParts} stay.
 *
 * <p>Guarded by its owner's lock.
 */
public final class DeduplicationLog implements AutoCloseable {
  /** The claim with the block number by which views know a part. */
  public static final String HOLDER = "holder";

  static final String DIRECTORY = "deduplication_logs";

  private static final Pattern FILE = Pattern.compile("deduplication_log_([1-9][0-9]{0,17})\\.txt");
  private static final String IDENTITY = "identity-1:";
  private static final String CLAIM = "claim-1:";
  private static final String HOLDER_LEVEL = "level1";
  private static final String TOGETHER = "together";
  private static final Pattern CLAIM_LINE =
      Pattern.compile("2\t[^\t]+\t" + CLAIM + "(\\w+):([0-9]{1,18})");
  private static final int LIMIT_BYTES = 1 << 28;

  private final Disk directory;
  private final Map<String, Entry> records = new LinkedHashMap<>();

  /** Records that have left the window. A start with a larger one would find them in the files. */
  private final Map<String, Entry> expired = new LinkedHashMap<>();

  /** For the id of each claim, and each of its notes, how many records of each part have it. */
  private final Map<String, Map<Long, Map<PartName, Integer>>> claims = new HashMap<>();

  /** How many blocks each file remembers, by its number. */
  private final TreeMap<Long, Integer> files = new TreeMap<>();

  /** Blocks that are forgotten in memory, but not yet in the files. */
  private final List<Entry> unsaved = new CopyOnWriteArrayList<>();

  /** What a crash has left of a {@link #nextFile}. ClickHouse would take it for a log. */
  private final List<String> unfinished = new ArrayList<>();

  private Consumer<List<Entry>> watcher = entries -> {};

  private long window;
  private boolean directorySynced;
  private Optional<WritableFile> open = Optional.empty();

  /**
   * A block that a part holds.
   *
   * @param former its id in ClickHouse and earlier releases
   * @param notes of its claims, by their ids
   */
  public record Entry(String block, PartName part, String former, Map<String, Long> notes) {
    /** A block that has one id everywhere. */
    public Entry(String block, PartName part) {
      this(block, part, block, Map.of());
    }

    /** The same block, which views know by the number that its part has now. */
    public Entry keepingHolder() {
      return withNote(HOLDER, part.minBlock());
    }

    /** The same block, which views know by the same name in whatever part it is. */
    public Entry fixingHolder() {
      return withNote(HOLDER, holder().minBlock()).withNote(HOLDER_LEVEL, holder().level());
    }

    /** The same block, which stays in the window as long as the others that name this id. */
    public Entry stayingWith(String first) {
      long hash = SipHash.hash128(first.getBytes(StandardCharsets.UTF_8)).low();
      return withNote(TOGETHER, hash >>> 8); // a note has at most 18 digits
    }

    /** The same block with the note of a further claim. */
    public Entry withNote(String claim, long note) {
      Map<String, Long> all = new HashMap<>(notes);
      all.put(claim, note);
      return new Entry(block, part, former, Map.copyOf(all));
    }

    /** The name by which views know its part. */
    public PartName holder() {
      Long number = notes.get(HOLDER);
      return number == null
          ? part
          : new PartName(part.partition(), number, number, notes.getOrDefault(HOLDER_LEVEL, 0L));
    }

    /** The same block in another part. */
    public Entry in(PartName other) {
      return new Entry(block, other, former, notes);
    }

    /** Its two ids and its notes, with tabs between. */
    public String text() {
      StringBuilder text = new StringBuilder(block + "\t" + former);
      new TreeMap<>(notes).forEach((claim, note) -> text.append("\t" + claim + "\t" + note));
      return text.toString();
    }

    /** Reads a {@link #text}. */
    public static Entry parse(String text, PartName part) {
      String[] fields = text.split("\t");
      Map<String, Long> notes = new HashMap<>();
      for (int i = 2; i + 1 < fields.length; i += 2) {
        notes.put(fields[i], Long.parseLong(fields[i + 1]));
      }
      return new Entry(fields[0], part, fields[1], Map.copyOf(notes));
    }
  }

  /**
   * Reads what is there.
   *
   * @param directory of the table
   * @param window how many blocks are remembered
   */
  public DeduplicationLog(Disk directory, long window) throws IOException {
    this.directory = directory;
    this.window = window;
    if (!directory.exists(DIRECTORY)) {
      return;
    }
    for (Disk.Entry entry : directory.list(DIRECTORY)) {
      Matcher name = FILE.matcher(entry.name());
      if (name.matches()) {
        files.put(Long.parseLong(name.group(1)), 0);
      } else if (entry.name().endsWith(AtomicFile.TEMPORARY_SUFFIX)) {
        unfinished.add(DIRECTORY + "/" + entry.name());
      }
    }
    Map<Entry, List<Entry>> byFormer = new HashMap<>();
    for (long number : List.copyOf(files.keySet())) {
      String text =
          new String(directory.readAll(path(number), LIMIT_BYTES), StandardCharsets.UTF_8);
      int lines = 0;
      Optional<String[]> identity = Optional.empty();
      Map<String, Long> notes = new HashMap<>();
      for (String line : text.split("\n")) {
        Matcher claim = CLAIM_LINE.matcher(line);
        if (claim.matches()) {
          notes.put(claim.group(1), Long.parseLong(claim.group(2)));
          continue;
        }
        String[] fields = line.split("\t", -1);
        if (fields.length == 3 && fields[2].startsWith(IDENTITY)) {
          identity = Optional.of(fields);
          continue;
        }
        // The last line may be cut.
        if (fields.length == 3
            && read(fields, identity, notes, byFormer)
            && fields[0].equals("1")) {
          lines++;
        }
        notes.clear();
        identity = Optional.empty();
      }
      files.put(number, lines);
    }
  }

  private static String path(long number) {
    return DIRECTORY + "/deduplication_log_" + number + ".txt";
  }

  private boolean read(
      String[] fields,
      Optional<String[]> identity,
      Map<String, Long> notes,
      Map<Entry, List<Entry>> byFormer) {
    Optional<PartName> part =
        PartName.tryParse(fields[1]).or(() -> PartName.tryParseWithDays(fields[1]));
    if (part.isEmpty()) {
      return false;
    }
    Entry former = new Entry(fields[2], part.get());
    if (fields[0].equals("1")) {
      String block =
          identity
              .filter(line -> line[1].equals(fields[1]))
              .map(line -> line[2].substring(IDENTITY.length()))
              .orElse(fields[2]);
      Entry entry = new Entry(block, part.get(), fields[2], Map.copyOf(notes));
      byFormer.computeIfAbsent(former, any -> new ArrayList<>()).add(entry);
      remember(entry);
    } else if (byFormer.containsKey(former)) {
      byFormer.remove(former).stream()
          .filter(
              entry ->
                  entry.equals(records.getOrDefault(entry.block(), expired.get(entry.block()))))
          .forEach(entry -> remove(entry.block()));
    } else {
      remove(fields[2]);
    }
    return true;
  }

  private void remember(Entry entry) {
    remove(entry.block());
    records.put(entry.block(), entry);
    count(entry, 1);
    trim();
  }

  private void trim() {
    while (records.size() > window) {
      List<String> oldest = oldestBlocks();
      if (records.size() - oldest.size() < window) {
        return;
      }
      for (String block : oldest) {
        Entry entry = records.get(block);
        remove(block);
        expired.put(block, entry);
      }
    }
  }

  /** The oldest block, and those that it stays with. */
  private List<String> oldestBlocks() {
    Entry first = records.values().iterator().next();
    Long together = first.notes().get(TOGETHER);
    return together == null
        ? List.of(first.block())
        : records.values().stream()
            .takeWhile(entry -> together.equals(entry.notes().get(TOGETHER)))
            .map(Entry::block)
            .toList();
  }

  private void remove(String block) {
    expired.remove(block);
    Entry entry = records.remove(block);
    if (entry != null) {
      count(entry, -1);
    }
  }

  private void count(Entry entry, int change) {
    entry
        .notes()
        .forEach(
            (claim, note) -> {
              Map<Long, Map<PartName, Integer>> notes =
                  claims.computeIfAbsent(claim, any -> new TreeMap<>());
              Map<PartName, Integer> counts = notes.computeIfAbsent(note, any -> new HashMap<>());
              counts.merge(entry.part(), change, Integer::sum);
              counts.remove(entry.part(), 0);
              notes.remove(note, Map.of());
              claims.remove(claim, Map.of());
            });
  }

  /** The notes that the remembered blocks have for a claim. */
  public Set<Long> notes(String claim) {
    return claims.getOrDefault(claim, Map.of()).keySet();
  }

  /** The notes that the blocks of some parts have for a claim. */
  public Set<Long> notes(String claim, Predicate<PartName> counting) {
    return notes(claim).stream()
        .filter(note -> claims.get(claim).get(note).keySet().stream().anyMatch(counting))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Remembers another number of blocks from now on. */
  public void window(long blocks) {
    window = blocks;
    trim();
  }

  /** Whether it remembers a block within a part. */
  public boolean hasBlockOf(PartName part) {
    return !records.values().stream().map(Entry::part).allMatch(part::disjoint);
  }

  /** Whether it remembers a block that was inserted as just this part. */
  public boolean names(PartName part) {
    return records.values().stream().map(Entry::part).anyMatch(part::equals);
  }

  /** The part that holds a block, if it is remembered. */
  public Optional<PartName> find(String block) {
    return entry(block).map(Entry::part);
  }

  public Optional<Entry> entry(String block) {
    return Optional.ofNullable(records.get(block));
  }

  /** Remembers blocks; durable when this returns. After a failure they count as forgotten. */
  public void add(List<Entry> entries) throws IOException {
    record(entries);
    remember(entries);
  }

  /** The remembered blocks, oldest first. */
  public List<Entry> entries() {
    return List.copyOf(records.values());
  }

  /**
   * Remembers forgotten blocks again as the oldest, so that they push no other out of the window.
   */
  public void addOldest(List<Entry> entries) throws IOException {
    List<Entry> all = new ArrayList<>(entries);
    all.removeIf(entry -> records.containsKey(entry.block()));
    if (!all.isEmpty()) {
      all.addAll(records.values());
      add(all);
    }
  }

  /**
   * Writes blocks to the files before their parts are committed. The caller then calls {@link
   * #remember(List)} or {@link #abandon}. After a failure they count as abandoned.
   */
  public void record(List<Entry> entries) throws IOException {
    save();
    try {
      write("1", entries);
    } catch (IOException | OutOfMemoryError e) {
      abandon(entries); // the lines may be in the file
      throw e;
    }
  }

  /** Remembers recorded blocks whose parts are committed. */
  public void remember(List<Entry> entries) {
    entries.forEach(this::remember);
  }

  /** Takes back recorded blocks whose parts were not committed; durable after {@link #save}. */
  public void abandon(List<Entry> entries) {
    unsaved.addAll(entries);
    // No file can be created while a start may find the parts in the redo log.
    try {
      Cleanup.run("close the deduplication log", this::close);
    } catch (OutOfMemoryError e) {
      // The file is given up all the same, so the table need not close.
    }
  }

  /**
   * Forgets the blocks of parts; durable when this returns. After a failure they are forgotten in
   * memory, and durably so after {@link #save}.
   */
  public void forget(Predicate<PartName> gone) throws IOException {
    List<Entry> entries = blocksOf(gone);
    noteForgotten(entries);
    unsaved.addAll(entries);
    save();
    while (!unfinished.isEmpty()) {
      directory.deleteRecursively(unfinished.remove(0));
    }
  }

  /** The blocks that the files have of some parts. */
  public List<Entry> blocksOf(Predicate<PartName> parts) {
    return Stream.concat(expired.values().stream(), records.values().stream())
        .filter(entry -> parts.test(entry.part()))
        .toList();
  }

  /** The lines that forget blocks, for the start of a {@link #nextFile}. */
  public static String forgetting(List<Entry> entries) {
    return lines("2", entries);
  }

  /** Forgets blocks in memory. The caller makes that durable. */
  public void noteForgotten(List<Entry> entries) {
    entries.forEach(entry -> remove(entry.block()));
    watcher.accept(entries);
  }

  /** Reports the blocks that are forgotten. A block that only leaves the window does not count. */
  public void watch(Consumer<List<Entry>> given) {
    watcher = given;
  }

  /**
   * Writes what was forgotten only in memory. This must succeed before a part covers the block
   * number of a forgotten one, or the next start would take that part for its holder.
   */
  public void save() throws IOException {
    write("2", unsaved);
    unsaved.clear();
  }

  /** Whether {@link #save} has work to do. Any thread may ask. */
  public boolean hasUnsaved() {
    return !unsaved.isEmpty();
  }

  /** The highest block number of the parts that {@link #save} has yet to write; 0 if none. */
  public long lastUnsavedBlock() {
    return unsaved.stream().mapToLong(entry -> entry.part().maxBlock()).max().orElse(0);
  }

  private void write(String operation, List<Entry> entries) throws IOException {
    if (entries.isEmpty()) {
      return;
    }
    try {
      append(operation, entries);
    } catch (IOException | OutOfMemoryError e) {
      // The file may end in half a line, so later records go to a new one.
      try (DeduplicationLog closing = this) {
        throw e;
      }
    }
  }

  /**
   * Instead of {@link #record}: the path and the text of a further file, which the caller writes
   * atomically with the parts. If it has, it calls {@link #noteNextFile}.
   */
  public Map.Entry<String, String> nextFile(List<Entry> entries) throws IOException {
    save();
    close();
    return Map.entry(path(nextNumber()), lines("1", entries));
  }

  /** Says that the {@link #nextFile} is there. */
  public void noteNextFile(List<Entry> entries) {
    files.put(nextNumber(), entries.size());
    Cleanup.run("delete old deduplication logs", this::deleteOld);
  }

  private long nextNumber() {
    return files.isEmpty() ? 1 : files.lastKey() + 1;
  }

  private static String lines(String operation, List<Entry> entries) {
    StringBuilder lines = new StringBuilder();
    for (Entry entry : entries) {
      if (operation.equals("1")) {
        new TreeMap<>(entry.notes())
            .forEach(
                (id, note) ->
                    lines.append(
                        "2\t" + entry.part().text() + "\t" + CLAIM + id + ":" + note + "\n"));
      }
      if (operation.equals("1") && !entry.block().equals(entry.former())) {
        lines.append("2\t" + entry.part().text() + "\t" + IDENTITY + entry.block() + "\n");
      }
      lines
          .append(operation)
          .append('\t')
          .append(entry.part().text())
          .append('\t')
          .append(entry.former())
          .append('\n');
    }
    return lines.toString();
  }

  private void append(String operation, List<Entry> entries) throws IOException {
    boolean full = !files.isEmpty() && files.lastEntry().getValue() >= 2 * window;
    if (open.isEmpty() || full) {
      next();
    }
    WritableFile file = open.orElseThrow();
    file.write(ByteBuffer.wrap(lines(operation, entries).getBytes(StandardCharsets.UTF_8)));
    file.sync();
    files.merge(files.lastKey(), operation.equals("1") ? entries.size() : 0, Integer::sum);
  }

  /** Goes on in a new file, and deletes those that say nothing any more. */
  private void next() throws IOException {
    close();

    directory.createDirectories(DIRECTORY);
    long number = nextNumber();
    open = Optional.of(directory.create(path(number)));
    files.put(number, 0);
    directory.syncDirectory(DIRECTORY);
    if (!directorySynced) {
      directory.syncDirectory("");
      directorySynced = true;
    }
    deleteOld();
  }

  private void deleteOld() throws IOException {
    long later = 0;
    for (long old : List.copyOf(files.descendingKeySet())) {
      if (later >= window && old != files.lastKey()) {
        directory.delete(path(old));
        files.remove(old);
      } else {
        later += files.get(old);
      }
    }
    // The files have no more records than this, and they have the newest.
    while (expired.size() > later) {
      expired.remove(expired.keySet().iterator().next());
    }
  }

  @Override
  public void close() throws IOException {
    if (open.isPresent()) {
      WritableFile file = open.get();
      open = Optional.empty();
      file.close();
    }
  }
}
