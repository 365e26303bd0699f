package io.coppice.backup.manifest;

import io.coppice.backup.io.Allowance;
import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.ByteSink;
import io.coppice.backup.io.Locations;
import io.coppice.backup.store.FileSource;
import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectRef;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.Statement;
import io.coppice.parts.format.ChecksumsFile;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipException;

/**
 * A backup with the base backups that it needs. It finds every file by name and lists nothing. Of a
 * base it keeps only the entries that are used. Thread-safe; its owner closes it.
 */
public final class BackupChain implements Closeable {
  private static final int MAX_SMALL_BYTES = 64 << 20;

  private final List<FileSource> sources = new ArrayList<>();
  private final NavigableMap<String, List<FileInfo>> directories = new TreeMap<>();

  /** For each base, nearest first, its entries by content. */
  private final List<Map<Content, FileInfo>> bases = new ArrayList<>();

  private Manifest manifest;

  /** Bytes that are stored in one backup of the chain. */
  private record Piece(FileSource source, String name, long sizeBytes) {}

  private BackupChain() {}

  /**
   * Opens a backup and its bases.
   *
   * @param base where the nearest base is, if not where the manifest says
   * @throws EngineException BACKUP_NOT_FOUND; WRONG_BASE_BACKUP; NO_BASE_BACKUP; what {@link
   *     ManifestReader#read} throws
   */
  public static BackupChain open(
      Locations locations, BackupLocation location, Optional<BackupLocation> base)
      throws IOException {
    BackupChain chain = new BackupChain();
    try {
      chain.load(locations, location, base);
      return chain;
    } catch (IOException | RuntimeException e) {
      chain.close();
      throw e;
    }
  }

  /** Reads the header of a backup, and keeps none of its entries. */
  public static Manifest header(Locations locations, BackupLocation location) throws IOException {
    return header(locations, location, content -> false, file -> {});
  }

  /** Reads the header of a backup, and passes on the entries whose content is wanted. */
  static Manifest header(
      Locations locations,
      BackupLocation location,
      Predicate<Content> wanted,
      Consumer<FileInfo> files)
      throws IOException {
    Allowance allowance = new Allowance();
    try (FileSource source = require(locations, location, allowance)) {
      return ManifestReader.read(source, wanted, files, allowance);
    }
  }

  private static FileSource require(
      Locations locations, BackupLocation location, Allowance allowance) throws IOException {
    return locations
        .input(location, allowance)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.BACKUP_NOT_FOUND,
                    "%s has no %s: it is not a backup, or the backup is unfinished",
                    location,
                    BackupOutput.MANIFEST));
  }

  private void load(Locations locations, BackupLocation location, Optional<BackupLocation> base)
      throws IOException {
    Allowance allowance = new Allowance();
    sources.add(require(locations, location, allowance));
    manifest =
        ManifestReader.read(
            sources.get(0),
            content -> true,
            file ->
                directories.computeIfAbsent(file.directory(), key -> new ArrayList<>()).add(file),
            allowance);
    directories.values().forEach(BackupChain::sortAndDropRepeats);
    Set<Content> needed = needs(directories.values().stream().flatMap(List::stream));
    Set<UUID> seen = new HashSet<>(Set.of(manifest.uuid()));
    Manifest increment = manifest;
    BackupLocation at = location;
    while (!needed.isEmpty()) {
      Manifest.Base recorded = increment.base().orElseThrow(() -> noBase(location));
      if (!seen.add(recorded.uuid())) {
        throw EngineException.of(
            ErrorCode.WRONG_BASE_BACKUP,
            "the backup %s names itself as its base backup, so its chain is damaged; give"
                + " the right base with the setting base_backup",
            at);
      }
      List<BackupLocation> candidates =
          base.isPresent() && bases.isEmpty()
              ? List.of(locations.withKeysOf(at, base.get()))
              : locations.candidates(at, parse(recorded.location(), at));
      OpenBase found = openBase(locations, at, candidates, recorded.uuid(), needed, allowance);
      at = found.location();
      increment = found.manifest();
      bases.add(found.entries());
      needed = needs(found.entries().values().stream());
    }
  }

  /** ClickHouse takes the first of several entries with one name. */
  private static void sortAndDropRepeats(List<FileInfo> files) {
    Set<String> names = new HashSet<>();
    files.removeIf(file -> !names.add(file.file()));
    files.sort(FileInfo.BY_NAME);
  }

  private static Set<Content> needs(Stream<FileInfo> files) {
    return files.map(FileInfo::base).filter(one -> one.sizeBytes() > 0).collect(Collectors.toSet());
  }

  private static EngineException noBase(BackupLocation location) {
    return EngineException.of(
        ErrorCode.NO_BASE_BACKUP,
        "a backup in the chain of %s is incremental, but does not name its base; give"
            + " the setting base_backup",
        location);
  }

  private static BackupLocation parse(String text, BackupLocation increment) {
    try {
      Statement statement = Parser.statement("BACKUP ALL TO " + text);
      return ((Backup) statement).location();
    } catch (EngineException e) {
      // The cause would quote the text, which may hold keys.
      throw EngineException.of(
          ErrorCode.WRONG_BASE_BACKUP,
          "%s names its base backup in a form that is not supported (%s); give the base's"
              + " location with the setting base_backup",
          increment,
          e.code());
    }
  }

  private record OpenBase(
      BackupLocation location, Manifest manifest, Map<Content, FileInfo> entries) {}

  /** Opens the first candidate that has the UUID, and reads the entries that are needed. */
  private OpenBase openBase(
      Locations locations,
      BackupLocation increment,
      List<BackupLocation> candidates,
      UUID uuid,
      Set<Content> needed,
      Allowance allowance)
      throws IOException {
    List<String> tried = new ArrayList<>();
    Optional<EngineException> wrong = Optional.empty();
    Optional<Exception> unreadable = Optional.empty();
    for (BackupLocation candidate : new LinkedHashSet<>(candidates)) {
      try {
        locations.check(candidate);
      } catch (EngineException e) {
        tried.add(candidate + " (" + e.getMessage() + ")");
        continue;
      }
      int openCount = sources.size();
      try {
        Optional<OpenBase> found = read(locations, candidate, needed, allowance);
        if (found.isPresent() && found.get().manifest().uuid().equals(uuid)) {
          return found.get();
        } else if (found.isPresent()) {
          wrong =
              Optional.of(
                  EngineException.of(
                      ErrorCode.WRONG_BASE_BACKUP,
                      "the base backup %s has UUID %s, expected %s; the incremental backup"
                          + " was built on a different backup, so give that one with the setting"
                          + " base_backup",
                      candidate,
                      found.get().manifest().uuid(),
                      uuid));
        }
        tried.add(candidate.toString());
      } catch (IOException | EngineException e) {
        // A guess may be forbidden or damaged. Keys that cannot list get 403 for a missing object.
        Cancellation.current().check();
        if (candidate.equals(candidates.get(candidates.size() - 1))) {
          throw e;
        }
        tried.add(candidate + " (" + e.getMessage() + ")");
        unreadable = Optional.of(e);
      }
      while (sources.size() > openCount) {
        sources.remove(sources.size() - 1).close();
      }
    }
    if (unreadable.isPresent()
        && unreadable.get() instanceof EngineException e
        && e.code() != ErrorCode.S3_ERROR) {
      throw e;
    }
    if (wrong.isPresent()) {
      throw wrong.get();
    }
    throw EngineException.of(
        ErrorCode.BACKUP_NOT_FOUND,
        "the base backup of %s is not at %s; give the base's location with the setting"
            + " base_backup, or put the base beside the incremental backup",
        increment,
        String.join(" or ", tried));
  }

  /** Adds a backup to the sources and reads it; empty if the location has none. */
  private Optional<OpenBase> read(
      Locations locations, BackupLocation location, Set<Content> needed, Allowance allowance)
      throws IOException {
    Optional<FileSource> source = locations.input(location, allowance);
    if (source.isEmpty()) {
      return Optional.empty();
    }
    sources.add(source.get());
    Map<Content, FileInfo> entries = new HashMap<>();
    Manifest found =
        ManifestReader.read(
            source.get(),
            needed::contains,
            file -> entries.putIfAbsent(file.content(), file),
            allowance);
    return Optional.of(new OpenBase(location, found, entries));
  }

  /** The header of the backup itself. */
  public Manifest manifest() {
    return manifest;
  }

  /** How messages name the backup. */
  public String describe() {
    return sources.get(0).describe("");
  }

  /** Where the bases were found, nearest first. */
  public List<String> describeBases() {
    return sources.stream().skip(1).map(source -> source.describe("")).toList();
  }

  /** How many files are best read at a time. */
  public int parallelism() {
    return sources.stream().mapToInt(FileSource::parallelism).min().orElseThrow();
  }

  /** The files directly in a directory. */
  public List<FileInfo> filesIn(String directory) {
    return Collections.unmodifiableList(directories.getOrDefault(directory, List.of()));
  }

  private SortedMap<String, List<FileInfo>> below(String directory) {
    return directory.isEmpty()
        ? directories.tailMap("", false)
        : directories.subMap(directory + '/', directory + (char) ('/' + 1));
  }

  /** The files in and below a directory; all for the empty path. */
  public List<FileInfo> filesBelow(String directory) {
    List<FileInfo> files = new ArrayList<>(filesIn(directory));
    below(directory).values().forEach(files::addAll);
    return files;
  }

  /** The names of the directories directly in a directory, sorted. */
  public List<String> subdirectories(String directory) {
    int start = directory.isEmpty() ? 0 : directory.length() + 1;
    return below(directory).keySet().stream()
        .map(path -> path.substring(start).split("/", 2)[0])
        .distinct()
        .sorted()
        .toList();
  }

  /** A file by its path. */
  public Optional<FileInfo> find(String name) {
    List<FileInfo> files = filesIn(DiskPath.parent(name));
    int at =
        Collections.binarySearch(
            files,
            FileInfo.of(DiskPath.parent(name), DiskPath.name(name), Content.EMPTY),
            FileInfo.BY_NAME);
    return at < 0 ? Optional.empty() : Optional.of(files.get(at));
  }

  private Deque<Piece> pieces(FileInfo file) {
    Deque<Piece> pieces = new ArrayDeque<>();
    FileInfo entry = file;
    for (int depth = 0; ; depth++) {
      if (entry.storedBytes() > 0) {
        pieces.addFirst(new Piece(sources.get(depth), entry.storedName(), entry.storedBytes()));
      }
      Content base = entry.base();
      if (base.sizeBytes() == 0) {
        return pieces;
      }
      entry = bases.get(depth).get(base);
      if (entry == null) {
        throw EngineException.of(
            ErrorCode.WRONG_BASE_BACKUP,
            "%s needs a file of %s, which the base backup %s does not list; give the right"
                + " base with the setting base_backup, or restore another backup",
            file.name(),
            base,
            sources.get(depth + 1).describe(""));
      }
    }
  }

  /** Throws BACKUP_DAMAGED unless the stored bytes of a file exist with their size. */
  public void probe(FileInfo file) throws IOException {
    for (Piece piece : pieces(file)) {
      OptionalLong found = piece.source().size(piece.name());
      if (!found.equals(OptionalLong.of(piece.sizeBytes()))) {
        throw damaged(
            List.of(piece),
            piece.sizeBytes() + " bytes",
            found.isEmpty() ? "no such file" : found.getAsLong() + " bytes");
      }
    }
  }

  /**
   * Reads a file into a sink.
   *
   * @throws EngineException BACKUP_DAMAGED unless it has the manifest's size and checksum
   */
  public void read(FileInfo file, Copier copier, ByteSink sink) throws IOException {
    copier.reset();
    Deque<Piece> pieces = pieces(file);
    for (Piece piece : pieces) {
      long found;
      try (ReadableByteChannel in = open(piece)) {
        found = copier.copy(in, piece.sizeBytes(), sink) + copier.surplus(in);
      } catch (ZipException | EOFException e) {
        throw damaged(List.of(piece), piece.sizeBytes() + " bytes", e.toString());
      }
      if (found != piece.sizeBytes()) {
        throw damaged(
            List.of(piece),
            piece.sizeBytes() + " bytes",
            piece.source().size(piece.name()).orElse(found) + " bytes");
      }
    }
    if (!copier.content().equals(file.content())) {
      throw damaged(pieces, file.content().toString(), copier.content().toString());
    }
  }

  /** The object that has a whole file, if there is one. */
  public Optional<ObjectRef> stored(FileInfo file) throws IOException {
    Deque<Piece> pieces = pieces(file);
    return pieces.size() == 1
        ? pieces.getFirst().source().stored(pieces.getFirst().name())
        : Optional.empty();
  }

  /** Opens a file for reads at any position, if it is stored in one piece that allows them. */
  public Optional<SeekableByteChannel> openInPlace(FileInfo file) throws IOException {
    Deque<Piece> pieces = pieces(file);
    if (pieces.size() != 1) {
      return Optional.empty();
    }
    ReadableByteChannel channel = open(pieces.getFirst());
    if (channel instanceof SeekableByteChannel seekable) {
      return Optional.of(seekable);
    }
    channel.close();
    return Optional.empty();
  }

  private static ReadableByteChannel open(Piece piece) throws IOException {
    try {
      return piece.source().open(piece.name());
    } catch (NoSuchFileException e) {
      throw damaged(List.of(piece), piece.sizeBytes() + " bytes", "no such file");
    }
  }

  private static EngineException damaged(Collection<Piece> pieces, String expected, String found) {
    return EngineException.of(
        ErrorCode.BACKUP_DAMAGED,
        "%s: expected %s, found %s; this file of the backup is damaged, so restore"
            + " another backup, or another replica's copy",
        pieces.stream()
            .map(piece -> piece.source().describe(piece.name()))
            .collect(Collectors.joining(" + ")),
        expected,
        found);
  }

  /** The verified bytes of a small file. */
  public byte[] bytes(FileInfo file, Copier copier) throws IOException {
    long sizeBytes = file.content().sizeBytes();
    if (sizeBytes > MAX_SMALL_BYTES) {
      throw EngineException.of(
          ErrorCode.BACKUP_DAMAGED,
          "%s of %s has %d bytes, too many for such a file; the backup is damaged, so"
              + " restore another",
          file.name(),
          describe(),
          sizeBytes);
    }
    if (sizeBytes > Heap.budgetBytes() / 8) {
      throw EngineException.of(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          "%s of %s has %d bytes, too many to read into this heap; raise -Xmx",
          file.name(),
          describe(),
          sizeBytes);
    }
    ByteBuffer all = ByteBuffer.allocate((int) sizeBytes);
    read(file, copier, all::put);
    return all.array();
  }

  /**
   * Compares the manifest with a part's own list of files. ClickHouse's manifests have no checksum.
   *
   * @param checksums the part's checksums.txt
   * @throws EngineException BACKUP_DAMAGED
   */
  public void requireWholePart(FileInfo checksums, Copier copier) throws IOException {
    String where = DiskPath.join(describe(), checksums.name());
    for (Map.Entry<String, ChecksumsFile.Entry> listed :
        ChecksumsFile.read(bytes(checksums, copier), where).files().entrySet()) {
      String path = checksums.directory() + "/" + listed.getKey();
      Content expected = Content.of(listed.getValue().sizeBytes(), listed.getValue().hash());
      Optional<FileInfo> file = find(path);
      if (file.isPresent() ? !file.get().content().equals(expected) : filesIn(path).isEmpty()) {
        throw EngineException.of(
            ErrorCode.BACKUP_DAMAGED,
            "the manifest of %s lists no file %s of %s, although the part's checksums.txt"
                + " does; the backup is damaged, so restore another",
            describe(),
            path,
            expected);
      }
    }
  }

  /**
   * Reads each content in and below a directory once, and tells what is wrong.
   *
   * @param progress gets the size of each file when it has been checked
   */
  public List<EngineException> faults(String directory, LongConsumer progress) throws IOException {
    List<EngineException> faults = new ArrayList<>();
    Set<FileInfo> seen = new HashSet<>();
    Copier copier = new Copier(bytes -> Cancellation.current().check());
    for (FileInfo file : filesBelow(directory)) {
      try {
        String stored = file.storedBytes() == 0 ? "" : file.storedName();
        if (seen.add(new FileInfo("", "", file.content(), file.base(), stored))) {
          read(file, copier, bytes -> {});
        }
        if (file.file().equals(ChecksumsFile.NAME) && faults.isEmpty()) {
          requireWholePart(file, copier);
        }
      } catch (EngineException e) {
        Cancellation.current().check();
        faults.add(e);
      }
      progress.accept(file.content().sizeBytes());
    }
    return faults;
  }

  @Override
  public void close() throws IOException {
    for (FileSource source : sources) {
      source.close();
    }
  }
}
