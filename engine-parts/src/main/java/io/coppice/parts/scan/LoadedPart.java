package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.OpenDirectory;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.cache.CachedPart;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.column.Encoding.Mode;
import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.format.ColumnsSubstreamsFile;
import io.coppice.parts.format.CountFile;
import io.coppice.parts.format.DefaultCodecFile;
import io.coppice.parts.format.FileTable;
import io.coppice.parts.format.MarkFile;
import io.coppice.parts.format.MarkFormat;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.format.MinMaxFile;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import io.coppice.parts.name.StreamName;
import io.coppice.parts.patch.PatchSources;
import io.coppice.parts.scan.SharedContents.Content;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * A part as its small files describe it: columns, how they are stored, where the granules are.
 * Opening reads no data; files that contradict each other are refused.
 *
 * <p>Immutable once open; any thread may use it. Borrows the disk.
 */
public final class LoadedPart {
  @SuppressWarnings("UnnecessaryLambda") // it is compared by identity
  private static final Runnable UNWATCHED = () -> {};

  private static final String REPAIR =
      ". Run CHECK TABLE. If the part is damaged, a replicated table then fetches it again;"
          + " for any other table, restore the part's rows from a backup";

  /** How the readers of files end their messages about damage. They know nothing of tables. */
  private static final Pattern REMEDY = Pattern.compile(", so (restore|get) [^,;]* or a backup$");

  /** The errors of kind CORRUPTION that a limit or a missing feature can cause in a sound part. */
  private static final Set<ErrorCode> MAY_BE_SOUND =
      Set.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          ErrorCode.UNKNOWN_COMPRESSION_METHOD);

  /** Files of more bytes are read whenever they are asked for. */
  private static final int MAX_KEPT_BYTES = 256;

  private static final Pattern READ_AT_OPENING =
      Pattern.compile(".*\\.(txt|json)|partition\\.dat|minmax_.*\\.idx|data\\.c?mrk[34]");

  private final Map<String, byte[]> kept;
  private static final long MAX_GRANULE_ROWS = Integer.MAX_VALUE / 2;

  private final String name;
  private final Disk disk;

  /** Read when it is first asked for. */
  private volatile int metadataVersion = -1;

  private volatile Runnable suspicion = UNWATCHED;

  private final Map<String, Long> files;
  private final long sizeBytes;
  private final Optional<ChecksumsFile> checksums;
  private final Map<String, DataType> columns;
  private final Map<String, Encodings.Kind> kinds;
  private final Optional<SerializationFile> serialization;
  private final MarkFormat markFormat;
  private final long rowCount;
  private final long[] granuleStarts;
  private final Map<String, Integer> compactMarkIndex;
  private final int compactMarksPerGranule;

  /** Columns whose streams are not those of their type, and which: maps in buckets, for one. */
  private final Map<String, List<String>> otherwiseStored;

  /** The streams of columns with a Variant, Dynamic or JSON, each with its index among them. */
  private final Map<String, Map<String, Integer>> listedStreams;

  private final Optional<CodecChain> defaultCodec;
  private final Optional<TtlFile> ttl;

  /** Columns that are seen other than they are stored, by the names that they are seen under. */
  private final Map<String, Seen> seen;

  /** Names of skip indexes, and directories of projections, that do not fit the rows as seen. */
  private final Set<String> hiddenIndexes;

  private final PartProjections projections;

  private final Patching patching;

  /** Data files whose hash was found to be right: looked at once, files do not change. */
  private final Set<String> hashesChecked;

  private final CachedPart.View identity;
  private final CachedPart cached;

  /** Of use only for a patch part. All views of the part share it. */
  private final PatchSources sources;

  /**
   * The updates that the rows have yet to get.
   *
   * @param patches the oldest first
   * @param columns those that they have values of
   * @param indexes names of the skip indexes over those columns
   */
  private record Patching(List<LoadedPart> patches, Set<String> columns, Set<String> indexes) {
    static final Patching NONE = new Patching(List.of(), Set.of(), Set.of());
  }

  /**
   * A column of a part as its table has it, which was altered since.
   *
   * @param storedName in the part
   * @param storedType there
   * @param type that the table has given it
   * @param conversion over the column by its stored name; empty if the values stay
   */
  public record Seen(
      String storedName,
      DataType storedType,
      DataType type,
      Optional<ColumnExpression> conversion) {}

  /** What a part of old form does not say itself. */
  public record Hints(OptionalLong indexGranularity) {
    public static final Hints NONE = new Hints(OptionalLong.empty());
  }

  /**
   * Opens a part.
   *
   * @param disk of the part's directory
   * @param name of the part, for messages
   * @param hints granularity of parts whose marks do not tell it
   * @param allocator for decompressing small files in passing
   * @throws EngineException of kind CORRUPTION naming the file that is missing or wrong
   */
  public static LoadedPart open(Disk disk, String name, Hints hints, BufferAllocator allocator)
      throws IOException {
    try (Decompressor decompressor = new Decompressor(allocator)) {
      return open(disk, name, hints, decompressor, new SharedContents());
    }
  }

  /**
   * Opens one of many parts, as {@link #open(Disk, String, Hints, BufferAllocator)} does.
   *
   * @param decompressor borrowed for the call
   * @param shared by parts that may have files alike
   */
  public static LoadedPart open(
      Disk disk, String name, Hints hints, Decompressor decompressor, SharedContents shared)
      throws IOException {
    try (OpenDirectory opened = disk.openDirectory("");
        Prefetches small = new Prefetches()) {
      boolean remote = disk.requestThreads().isPresent();
      for (Disk.Entry file : remote ? opened.entries() : List.<Disk.Entry>of()) {
        if (READ_AT_OPENING.matcher(file.name()).matches()) {
          small.add(disk, file.name(), file.sizeBytes());
        }
      }
      LoadedPart part = new LoadedPart(disk, opened, name, hints, decompressor, shared);
      if (remote) {
        part.keepSmallFiles();
      }
      return part;
    } catch (EngineException e) {
      throw e.getMessage().startsWith("part " + name) ? e : e.within("part " + name);
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "opening part " + name);
    }
  }

  private LoadedPart(
      Disk disk,
      OpenDirectory opened,
      String name,
      Hints hints,
      Decompressor decompressor,
      SharedContents shared)
      throws IOException {
    this.name = name;
    this.disk = disk;
    this.seen = Map.of();
    this.hiddenIndexes = Set.of();
    this.kept = new ConcurrentHashMap<>(0);
    this.cached = new CachedPart();
    this.identity = cached.new View();
    this.hashesChecked = ConcurrentHashMap.newKeySet();
    this.sources = new PatchSources();
    this.patching = Patching.NONE;
    SortedMap<String, Long> present = new TreeMap<>();
    List<Disk.Entry> entries = opened.entries();
    for (Disk.Entry entry : entries) {
      if (!entry.directory()) {
        present.put(entry.name(), entry.sizeBytes());
      }
    }
    Listed listed = opened::readListed;
    this.files = FileTable.ofSizes(present);
    this.sizeBytes = present.values().stream().mapToLong(Long::longValue).sum();
    this.checksums =
        files.containsKey(ChecksumsFile.NAME)
            ? Optional.of(
                ChecksumsFile.read(
                    content(ChecksumsFile.NAME, ChecksumsFile.LIMIT_BYTES, listed),
                    ChecksumsFile.NAME,
                    decompressor))
            : Optional.empty();
    requireUsableNames();
    this.projections = PartProjections.of(disk, entries, checksums);
    checkSizes();
    Content columnsFile = read(ColumnsFile.NAME, ColumnsFile.LIMIT_BYTES, shared, listed);
    this.columns = shared.once(List.of(ColumnsFile.NAME, columnsFile), () -> columns(columnsFile));
    Optional<Content> serializationFile =
        optional(SerializationFile.NAME, SerializationFile.LIMIT_BYTES, shared, listed);
    this.serialization =
        serializationFile.map(
            content ->
                shared.once(
                    List.of(SerializationFile.NAME, content),
                    () -> SerializationFile.read(content.bytes(), SerializationFile.NAME)));
    this.kinds = shared.once(List.of("kinds", columnsFile, serializationFile), this::readKinds);
    this.defaultCodec =
        optional(DefaultCodecFile.NAME, DefaultCodecFile.LIMIT_BYTES, shared, listed)
            .map(
                content ->
                    shared.once(
                        List.of(DefaultCodecFile.NAME, content),
                        () ->
                            DefaultCodecFile.read(content.bytes(), DefaultCodecFile.NAME).chain()));
    this.ttl =
        optional(TtlFile.NAME, TtlFile.LIMIT_BYTES, shared, listed)
            .flatMap(content -> ttl(content.bytes()));
    String marks = findMarks();
    this.markFormat = MarkFormat.ofFileName(marks).orElseThrow();
    Optional<Content> substreamsFile =
        markFormat.compact() && !markFormat.perStream()
            ? Optional.empty()
            : optional(
                ColumnsSubstreamsFile.NAME, ColumnsSubstreamsFile.LIMIT_BYTES, shared, listed);
    Streams streams =
        shared.once(
            List.of("streams", columnsFile, serializationFile, substreamsFile, markFormat),
            () -> streams(substreamsFile));
    this.compactMarkIndex = streams.compactMarkIndex();
    this.compactMarksPerGranule = streams.compactMarksPerGranule();
    this.otherwiseStored = streams.otherwiseStored();
    this.listedStreams =
        markFormat.compact() ? streams.listed() : withUnlisted(streams.listed(), decompressor);
    if (!markFormat.compact()) {
      checkStreams();
    }
    OptionalLong counted =
        files.containsKey(CountFile.NAME)
            ? OptionalLong.of(
                CountFile.read(
                        checked(CountFile.NAME, CountFile.LIMIT_BYTES, listed), CountFile.NAME)
                    .rowCount())
            : OptionalLong.empty();
    this.rowCount = counted.isPresent() ? counted.getAsLong() : countRows();
    this.granuleStarts = readGranules(marks, hints, decompressor, listed);
  }

  /** Spares queries a request for each part, also for those that they leave out. */
  private void keepSmallFiles() throws IOException {
    try {
      for (String file : files.keySet()) {
        if (file.equals(PartitionFile.NAME)
            || (file.startsWith("minmax_") && file.endsWith(".idx"))) {
          readKept(file, MinMaxFile.LIMIT_BYTES);
        }
      }
      metadataVersion();
    } catch (EngineException e) {
      if (e.code().kind() != ErrorCode.Kind.CORRUPTION) { // that is for their readers to report
        throw e;
      }
    }
  }

  /** Whether each read of its files is a slow round trip. */
  boolean remote() {
    return disk.requestThreads().isPresent();
  }

  /** How the files are read whose sizes are known. */
  private interface Listed {
    byte[] read(String file, int sizeBytes) throws IOException;
  }

  private Optional<Content> optional(
      String file, int limitBytes, SharedContents shared, Listed listed) throws IOException {
    return files.containsKey(file)
        ? Optional.of(read(file, limitBytes, shared, listed))
        : Optional.empty();
  }

  private Content read(String file, int limitBytes, SharedContents shared, Listed listed)
      throws IOException {
    if (!files.containsKey(file)) {
      throw EngineException.of(
          ErrorCode.NO_FILE_IN_DATA_PART,
          "the file %s is missing; the part is damaged, so restore it from a replica or a backup",
          file);
    }
    Content content = shared.of(content(file, limitBytes, listed));
    ChecksumsFile.Entry entry = checksums.map(c -> c.files().get(file)).orElse(null);
    if (entry != null) {
      checkHash(file, entry, content.hash());
    }
    return content;
  }

  /** This part, opened already, under another name of its directory. */
  public LoadedPart at(Disk directory) {
    return new LoadedPart(this, directory, patching, columns, false);
  }

  /**
   * This part as one that has yet to be written anew after its table was altered.
   *
   * @param as the columns that it has then, by name
   * @param withoutIndexes names of skip indexes, and directories of projections, that do not fit
   *     these columns
   */
  public LoadedPart seen(Map<String, Seen> as, Set<String> withoutIndexes) {
    return new LoadedPart(this, as, withoutIndexes);
  }

  /** This part as if it did not store some columns: a scan computes them from their defaults. */
  public LoadedPart without(Set<String> hidden) {
    Map<String, DataType> kept = new LinkedHashMap<>(columns);
    kept.keySet().removeAll(hidden);
    return new LoadedPart(this, disk, patching, Collections.unmodifiableMap(kept), false);
  }

  /**
   * This part with the updates of patch parts, which a scan then honours.
   *
   * @param by those that are of its partition and newer, the oldest first
   * @param withoutIndexes names of skip indexes over columns that these update
   */
  public LoadedPart patched(List<LoadedPart> by, Set<String> withoutIndexes) {
    Set<String> updated = new HashSet<>();
    for (LoadedPart patch : by) {
      updated.addAll(patch.columns.keySet());
    }
    updated.removeAll(VirtualColumns.OF_PATCHES);
    Patching all = new Patching(List.copyOf(by), updated, Set.copyOf(withoutIndexes));
    return new LoadedPart(this, disk, all, columns, true);
  }

  /**
   * @param readsAlike whether it has the same files and columns, so that caches need not tell the
   *     two apart
   */
  private LoadedPart(
      LoadedPart part,
      Disk disk,
      Patching patching,
      Map<String, DataType> columns,
      boolean readsAlike) {
    this.patching = patching;
    this.kept = part.kept;
    this.cached = part.cached;
    this.identity = readsAlike ? part.identity : cached.new View();
    this.hashesChecked = readsAlike ? part.hashesChecked : ConcurrentHashMap.newKeySet();
    this.sources = part.sources;
    this.hiddenIndexes = part.hiddenIndexes;
    this.projections = part.projections.at(disk);
    this.seen = part.seen;
    this.name = part.name;
    this.disk = disk;
    this.files = part.files;
    this.sizeBytes = part.sizeBytes;
    this.checksums = part.checksums;
    this.columns = columns;
    this.kinds = part.kinds;
    this.serialization = part.serialization;
    this.markFormat = part.markFormat;
    this.rowCount = part.rowCount;
    this.granuleStarts = part.granuleStarts;
    this.compactMarkIndex = part.compactMarkIndex;
    this.compactMarksPerGranule = part.compactMarksPerGranule;
    this.otherwiseStored = part.otherwiseStored;
    this.listedStreams = part.listedStreams;
    this.defaultCodec = part.defaultCodec;
    this.ttl = part.ttl;
  }

  private LoadedPart(LoadedPart part, Map<String, Seen> as, Set<String> withoutIndexes) {
    this.patching = part.patching;
    this.kept = part.kept;
    this.cached = part.cached;
    this.identity = cached.new View();
    this.hashesChecked = ConcurrentHashMap.newKeySet();
    this.sources = part.sources;
    this.projections = part.projections;
    this.name = part.name;
    this.disk = part.disk;
    this.files = part.files;
    this.sizeBytes = part.sizeBytes;
    this.checksums = part.checksums;
    this.serialization = part.serialization;
    this.markFormat = part.markFormat;
    this.rowCount = part.rowCount;
    this.granuleStarts = part.granuleStarts;
    this.compactMarksPerGranule = part.compactMarksPerGranule;
    this.defaultCodec = part.defaultCodec;
    this.ttl = part.ttl;
    this.seen = Map.copyOf(as);
    this.hiddenIndexes = Set.copyOf(withoutIndexes);
    Map<String, DataType> types = new LinkedHashMap<>();
    as.forEach((column, how) -> types.put(column, how.type()));
    this.columns = Collections.unmodifiableMap(types);
    this.kinds = renamed(part.kinds, as);
    this.compactMarkIndex = renamed(part.compactMarkIndex, as);
    this.otherwiseStored = renamed(part.otherwiseStored, as);
    this.listedStreams = renamed(part.listedStreams, as);
  }

  private static <T> Map<String, T> renamed(Map<String, T> stored, Map<String, Seen> as) {
    Map<String, T> result = new HashMap<>();
    as.forEach(
        (column, how) -> {
          T value = stored.get(how.storedName());
          if (value != null) {
            result.put(column, value);
          }
        });
    return Collections.unmodifiableMap(result);
  }

  /**
   * The content of a small file of this part, which has the hash that checksums.txt says, if that
   * lists it.
   *
   * @throws EngineException TOO_LARGE_SIZE_COMPRESSED above {@code limitBytes},
   *     CHECKSUM_DOESNT_MATCH, BAD_SIZE_OF_FILE_IN_DATA_PART; each names the file
   */
  public byte[] readAll(String file, int limitBytes) throws IOException {
    return checked(file, limitBytes, disk::readListed);
  }

  private byte[] checked(String file, int limitBytes, Listed listed) throws IOException {
    byte[] content = content(file, limitBytes, listed);
    ChecksumsFile.Entry entry = checksums.map(c -> c.files().get(file)).orElse(null);
    if (entry != null) {
      checkHash(file, entry, FileHash.of(content));
    }
    return content;
  }

  /**
   * {@link #readAll} of a file that every query looks at: its bytes, which nobody changes, are read
   * once and kept where they are few.
   */
  byte[] readKept(String file, int limitBytes) throws IOException {
    byte[] before = kept.get(file);
    if (before != null) {
      return before;
    }
    byte[] content = readAll(file, limitBytes);
    if (content.length <= MAX_KEPT_BYTES) {
      kept.put(file, content);
    }
    return content;
  }

  private byte[] content(String file, int limitBytes, Listed listed) throws IOException {
    Long size = files.get(file);
    if (size != null && size > limitBytes) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_SIZE_COMPRESSED,
          "%s has %s bytes, but such a file may have at most %s; the part is damaged, so restore it from a replica or a backup",
          file,
          size,
          limitBytes);
    }
    try {
      return size == null || size == 0
          ? disk.readAll(file, limitBytes)
          : listed.read(file, Math.toIntExact(size));
    } catch (NoSuchFileException e) {
      suspicion.run();
      throw e;
    }
  }

  /** Opens a file of the part. One that has vanished counts as damage. */
  ReadableFile openFile(String file) throws IOException {
    try {
      return disk.open(file);
    } catch (NoSuchFileException e) {
      suspicion.run();
      throw e;
    }
  }

  private static void checkHash(String file, ChecksumsFile.Entry listed, Hash128 found) {
    if (!found.equals(listed.hash())) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "%s has the hash %s, expected %s by checksums.txt; the part is damaged, so restore it from a replica or a backup",
          file,
          found,
          listed.hash());
    }
  }

  /**
   * Whether the hash of a data file is still to be compared with checksums.txt: frames vouch for
   * themselves, but not for being frames of this file.
   */
  boolean hashIsToBeChecked(String file) {
    return checksums.isPresent()
        && checksums.get().files().containsKey(file)
        && !hashesChecked.contains(file);
  }

  /** Compares the hash of a data file that was read whole. */
  void checkHash(String file, Hash128 found) {
    checkHash(file, checksums.orElseThrow().files().get(file), found);
    hashesChecked.add(file);
  }

  /** A part whose files do not fit this disk is not damaged, and must not be set aside as that. */
  private void requireUsableNames() throws FileSystemException {
    Optional<String> objection =
        checksums.flatMap(listed -> disk.nameRules().objection(listed.files().keySet()));
    if (objection.isPresent()) {
      throw new FileSystemException(
          disk.describe(""),
          null,
          objection.get()
              + ". On the system that wrote the part, set the table's max_file_name_length to 0 and"
              + " run OPTIMIZE TABLE FINAL; then copy it again");
    }
  }

  /**
   * Every listed file is there and has the size listed, as ClickHouse checks when it loads a part.
   */
  private void checkSizes() {
    if (checksums.isEmpty()) {
      return;
    }
    for (Map.Entry<String, ChecksumsFile.Entry> listed : checksums.get().files().entrySet()) {
      if (listed.getKey().endsWith(".proj")) {
        continue;
      }
      Long size = files.get(listed.getKey());
      if (size == null) {
        throw EngineException.of(
            ErrorCode.FILE_DOESNT_EXIST,
            "%s is listed in checksums.txt, but is missing; the part is damaged, so restore it from a replica or a backup",
            listed.getKey());
      }
      if (size != listed.getValue().sizeBytes()) {
        throw EngineException.of(
            ErrorCode.BAD_SIZE_OF_FILE_IN_DATA_PART,
            "%s has %s bytes, expected %s by checksums.txt; the part is damaged, so restore it from a replica or a backup",
            listed.getKey(),
            size,
            listed.getValue().sizeBytes());
      }
    }
  }

  private static Map<String, DataType> columns(Content content) {
    ColumnsFile file = ColumnsFile.read(content.bytes(), ColumnsFile.NAME);
    Map<String, DataType> types = new LinkedHashMap<>();
    Map<String, DataType> parsed = new HashMap<>();
    for (ColumnsFile.Column column : file.columns()) {
      DataType type = parsed.computeIfAbsent(column.type(), text -> type(text, column.name()));
      types.put(column.name(), type);
    }
    return Collections.unmodifiableMap(types);
  }

  private static DataType type(String text, String column) {
    try {
      return Parser.type(text);
    } catch (EngineException e) {
      throw e.within(ColumnsFile.NAME + ", column " + column);
    }
  }

  private Map<String, Encodings.Kind> readKinds() {
    Map<String, Encodings.Kind> found = new HashMap<>();
    if (serialization.isPresent()) {
      for (SerializationFile.Column column : serialization.get().columns()) {
        if (!columns.containsKey(column.name())) {
          throw EngineException.of(
              ErrorCode.CORRUPTED_DATA,
              "%s names column %s, which is not in %s; the part is damaged, so restore it from a replica or a backup",
              SerializationFile.NAME,
              column.name(),
              ColumnsFile.NAME);
        }
        found.put(column.name(), kind(column.info()));
      }
    }
    return found;
  }

  private static Encodings.Kind kind(SerializationFile.Info info) {
    return new Encodings.Kind(
        info.kind() == SerializationFile.Kind.SPARSE,
        info.subcolumns().orElse(List.of()).stream().map(LoadedPart::kind).toList());
  }

  private String findMarks() {
    for (MarkFormat format : MarkFormat.values()) {
      String file = "data" + format.extension();
      if (format.compact() && files.containsKey("data.bin") && files.containsKey(file)) {
        return file;
      }
    }
    for (Map.Entry<String, DataType> column : columns.entrySet()) {
      Optional<String> stem = firstStream(column.getKey(), column.getValue());
      for (MarkFormat format : MarkFormat.values()) {
        if (!format.compact()
            && stem.isPresent()
            && files.containsKey(stem.get() + format.extension())) {
          return stem.get() + format.extension();
        }
      }
    }
    for (String file : files.keySet()) { // columns whose data is not read have marks as well
      Optional<MarkFormat> format = MarkFormat.ofFileName(file);
      if (format.isPresent()
          && !format.get().compact()
          && !FileNames.isOfIndex(file, files.keySet())) {
        return file;
      }
    }
    throw EngineException.of(
        ErrorCode.NO_FILE_IN_DATA_PART,
        "the part has no marks file for any column; the part is damaged, so restore it from a replica or a backup");
  }

  private Optional<String> firstStream(String column, DataType type) {
    if (!ArrowMapping.readable(type)) {
      return Optional.empty();
    }
    for (Substream stream : streamsOf(column, type)) {
      Optional<String> file = fileOf(stream);
      if (file.isPresent()) {
        return file;
      }
    }
    return Optional.empty();
  }

  private List<Substream> streamsOf(String column, DataType type) {
    return Encodings.streams(column, type, options(column, Mode.WIDE));
  }

  private static boolean semiStructured(DataType type) {
    return type.contains(DataType::isSemiStructured) && ArrowMapping.readable(type);
  }

  private static Map<String, Integer> numbered(List<String> names) {
    Map<String, Integer> numbers = new LinkedHashMap<>();
    names.forEach(stream -> numbers.putIfAbsent(stream, numbers.size()));
    return numbers;
  }

  /** Parts without columns_substreams.txt tell their streams in their structures. */
  private Map<String, Map<String, Integer>> withUnlisted(
      Map<String, Map<String, Integer>> listed, Decompressor decompressor) throws IOException {
    if (files.containsKey(ColumnsSubstreamsFile.NAME)) {
      return listed;
    }
    Map<String, Map<String, Integer>> found = new HashMap<>();
    for (Map.Entry<String, DataType> column : columns.entrySet()) {
      if (semiStructured(column.getValue())) {
        found.put(
            column.getKey(),
            numbered(PartCursor.streamsInPrefix(this, column.getKey(), decompressor)));
      }
    }
    return Map.copyOf(found);
  }

  /** Whether the part says which streams a column has, because its type alone does not. */
  public boolean listsStreams(String column) {
    return listedStreams.containsKey(column);
  }

  /** The streams of a readable column of a Wide part, or of one that {@link #listsStreams}. */
  public List<Substream> streams(String column) {
    if (!listsStreams(column)) {
      return streamsOf(column, columns.get(column));
    }
    String sizes = StreamName.sharedSizes(stored(column).storedName()).text();
    boolean nested = Encodings.nestedTable(column).isPresent();
    return listedStreams.get(column).keySet().stream()
        .map(name -> new Substream(name, false, nested && name.equals(sizes), PlainType.UINT8))
        .toList();
  }

  /** Which of the marks of a column that {@link #listsStreams} is a stream's, in a Compact part. */
  int markOfStream(String column, Substream stream) {
    Integer index = listedStreams.get(column).get(stream.name());
    if (index == null) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s lacks the stream %s; the part is damaged, so restore it from a replica or a backup",
          ColumnsSubstreamsFile.NAME,
          stream.name());
    }
    return index;
  }

  private boolean hasStream(String column, String stream, Mode mode) {
    return mode == Mode.WIDE
        ? fileOf(new Substream(stream, true, false, PlainType.UINT8)).isPresent()
        : !listsStreams(column) || listedStreams.get(column).containsKey(stream);
  }

  /** Stem of the files of a stream, hashed or not; empty when the part does not have them. */
  public Optional<String> fileOf(Substream stream) {
    if (files.containsKey(stream.name() + ".bin")) {
      return Optional.of(stream.name());
    }
    String hashed = FileNames.hashed(stream.name());
    return files.containsKey(hashed + ".bin") ? Optional.of(hashed) : Optional.empty();
  }

  /** How a column of this part is encoded. */
  public Encodings.Options options(String column, Mode mode) {
    boolean sizes = serialization.map(SerializationFile::stringsWithSizes).orElse(false);
    boolean nested = sizes && serialization.map(SerializationFile::propagate).orElse(false);
    boolean sparseNullable =
        serialization.map(s -> s.typeVersions().getOrDefault("nullable", 0) == 1).orElse(false);
    return new Encodings.Options(
        mode,
        sizes,
        nested,
        sparseNullable,
        false,
        kinds.getOrDefault(column, Encodings.Kind.DEFAULT),
        DynamicForm.NATIVE.withStreams(stream -> hasStream(column, stream, mode)));
  }

  /** Where the streams of columns are, as far as that does not follow from the types. */
  private record Streams(
      Map<String, Integer> compactMarkIndex,
      int compactMarksPerGranule,
      Map<String, List<String>> otherwiseStored,
      Map<String, Map<String, Integer>> listed) {}

  private Streams streams(Optional<Content> substreams) {
    Map<String, List<String>> otherwise = new TreeMap<>();
    Map<String, Map<String, Integer>> listed = new HashMap<>();
    if (!markFormat.compact()) {
      substreams.ifPresent(content -> readSubstreams(content, Mode.WIDE, otherwise, listed));
      return new Streams(Map.of(), 1, Collections.unmodifiableMap(otherwise), listed);
    }
    Map<String, Integer> indexes = new HashMap<>();
    int index = 0;
    if (!markFormat.perStream()) {
      for (String column : columns.keySet()) {
        indexes.put(column, index++);
      }
      return new Streams(indexes, index, otherwise, listed);
    }
    if (substreams.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NO_FILE_IN_DATA_PART,
          "the part lacks %s, which describes the marks in data.mrk4; the part is damaged, so restore it from a replica or a backup",
          ColumnsSubstreamsFile.NAME);
    }
    for (ColumnsSubstreamsFile.Column column :
        readSubstreams(substreams.get(), Mode.COMPACT, otherwise, listed).columns()) {
      indexes.put(column.name(), index);
      index += column.streams().size();
    }
    return new Streams(indexes, index, otherwise, listed);
  }

  /**
   * Every column of a Wide part has its files. Files of no column may be there: 26.7 leaves those
   * of a Nested that was dropped.
   */
  private void checkStreams() {
    for (Map.Entry<String, DataType> column : columns.entrySet()) {
      if (!ArrowMapping.readable(column.getValue())) {
        continue;
      }
      List<String> names = new ArrayList<>();
      List<String> other = otherwiseStored.get(column.getKey());
      if (other != null) {
        names.addAll(other);
      } else {
        streams(column.getKey()).forEach(s -> names.add(s.name()));
      }
      for (String stream : names) {
        String file =
            files.containsKey(stream + ".bin")
                ? stream + ".bin"
                : FileNames.hashed(stream) + ".bin";
        if (!files.containsKey(file)) {
          throw EngineException.of(
              ErrorCode.NO_FILE_IN_DATA_PART,
              "the part lacks %s.bin, which column %s of type %s in %s needs; the part is damaged, so restore it from a replica or a backup",
              stream,
              column.getKey(),
              column.getValue().text(),
              ColumnsFile.NAME);
        }
      }
    }
  }

  /** Whether the data of a column of this part can be read. */
  public boolean readable(String column) {
    DataType type = columns.get(column);
    return type != null && ArrowMapping.readable(type) && !otherwiseStored.containsKey(column);
  }

  /**
   * Refuses a column that is stored in another way than its type says.
   *
   * @throws EngineException NOT_IMPLEMENTED
   */
  void checkReadable(String column) {
    List<String> streams = otherwiseStored.get(column);
    if (streams != null) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "part %s: %s gives column %s of type %s the streams %s, which Coppice cannot"
              + " read; select only the other columns",
          name,
          ColumnsSubstreamsFile.NAME,
          column,
          columns.get(column).text(),
          streams);
    }
  }

  /** Reads which streams each column has, which follows from its type as well. */
  private ColumnsSubstreamsFile readSubstreams(
      Content content,
      Mode mode,
      Map<String, List<String>> otherwise,
      Map<String, Map<String, Integer>> listed) {
    ColumnsSubstreamsFile file =
        ColumnsSubstreamsFile.read(content.bytes(), ColumnsSubstreamsFile.NAME);
    List<String> names = file.columns().stream().map(ColumnsSubstreamsFile.Column::name).toList();
    if (!names.equals(List.copyOf(columns.keySet()))) {
      throw EngineException.of(
          ErrorCode.LOGICAL_ERROR,
          "%s has %s columns, which are not the %s columns of %s; the part is damaged, so restore it from a replica or a backup",
          ColumnsSubstreamsFile.NAME,
          names.size(),
          columns.size(),
          ColumnsFile.NAME);
    }
    for (ColumnsSubstreamsFile.Column column : file.columns()) {
      DataType type = columns.get(column.name());
      if (semiStructured(type)) {
        listed.put(column.name(), numbered(column.streams()));
        if (column.streams().stream().anyMatch(stream -> stream.endsWith(".buckets_info"))) {
          otherwise.put(column.name(), column.streams());
        }
      } else if (ArrowMapping.readable(type)) {
        List<String> expected =
            Encodings.streams(column.name(), type, options(column.name(), mode)).stream()
                .map(Substream::name)
                .toList();
        if (!expected.equals(column.streams())) {
          if (mode == Mode.WIDE) {
            otherwise.put(column.name(), column.streams());
            continue;
          }
          throw EngineException.of(
              ErrorCode.LOGICAL_ERROR,
              "%s gives column %s the streams %s, expected %s by its type %s; the part is damaged, so restore it from a replica or a backup",
              ColumnsSubstreamsFile.NAME,
              column.name(),
              column.streams(),
              expected,
              type.text());
        }
      }
    }
    return file;
  }

  /**
   * Rows by the size of a stream with a fixed number of bytes per row: old parts have no count.txt.
   */
  private long countRows() {
    if (checksums.isPresent()) {
      for (Map.Entry<String, DataType> column : columns.entrySet()) {
        if (!ArrowMapping.readable(column.getValue()) || listsStreams(column.getKey())) {
          continue;
        }
        Substream first = streamsOf(column.getKey(), column.getValue()).get(0);
        int width = first.name().endsWith(".null") ? 1 : first.type().widthBytes();
        boolean plain = !first.name().endsWith(".dict") && !first.name().endsWith(".sparse.idx");
        Optional<String> file = fileOf(first);
        if (width > 0 && plain && file.isPresent()) {
          ChecksumsFile.Entry entry = checksums.get().files().get(file.get() + ".bin");
          if (entry != null && entry.content().isPresent()) {
            return entry.content().get().sizeBytes() / width;
          }
        }
      }
    }
    throw EngineException.of(
        ErrorCode.NO_FILE_IN_DATA_PART,
        "the part lacks %s, and has no column of fixed width that would tell its number of rows; the part is damaged, so restore it from a replica or a backup",
        CountFile.NAME);
  }

  private long[] readGranules(String file, Hints hints, Decompressor decompressor, Listed listed)
      throws IOException {
    MarkFile marks = readMarks(file, decompressor, listed);
    int count = marks.granuleCount();
    long[] starts = new long[count + 1];
    if (!markFormat.rows()) {
      long granularity = hints.indexGranularity().orElse(8192);
      long expected = (rowCount + granularity - 1) / granularity;
      if (count != expected || Math.min(granularity, rowCount) > MAX_GRANULE_ROWS) {
        throw EngineException.of(
            ErrorCode.CORRUPTED_DATA,
            "%s has %d marks; %d rows in granules of %d need %d. If the table has a different index_granularity, give its CREATE TABLE (--schema on the command line). Otherwise the part is damaged, so restore it from a replica or a backup",
            file,
            count,
            rowCount,
            granularity,
            expected);
      }
      for (int i = 0; i < count; i++) {
        starts[i] = i * granularity;
      }
      starts[count] = rowCount;
      return starts;
    }
    for (int i = 0; i < count; i++) {
      starts[i + 1] = starts[i] + marks.rowCount(i);
    }
    if (starts[count] != rowCount) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "the granules of %s have %s rows, expected %s by %s; the part is damaged, so restore it from a replica or a backup",
          file,
          starts[count],
          rowCount,
          CountFile.NAME);
    }
    return starts;
  }

  private MarkFile readMarks(String file, Decompressor decompressor, Listed listed)
      throws IOException {
    return MarkFile.read(
        checked(file, MarkFile.LIMIT_BYTES, listed),
        file,
        markFormat,
        compactMarksPerGranule,
        decompressor);
  }

  /** Reads the marks of a stream, or of all streams of a Compact part for {@code data}. */
  public MarkFile marks(String stem, Decompressor decompressor) throws IOException {
    String file = stem + markFormat.extension();
    if (!files.containsKey(file)) {
      throw EngineException.of(
          ErrorCode.NO_FILE_IN_DATA_PART,
          "the file %s is missing; the part is damaged, so restore it from a replica or a backup",
          file);
    }
    MarkFile marks = readMarks(file, decompressor, disk::readListed);
    boolean fits = marks.granuleCount() == granuleCount();
    for (int i = 0; fits && markFormat.rows() && i < granuleCount(); i++) {
      fits = marks.rowCount(i) == rowsIn(i);
    }
    if (!fits) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s does not have the granules that other files of the part have; the part is damaged, so restore it from a replica or a backup",
          file);
    }
    return marks;
  }

  int compactMarksPerGranule() {
    return compactMarksPerGranule;
  }

  /** Which of the marks of a granule of a Compact part is a column's first. */
  public OptionalLong compactMark(String column) {
    Integer index = compactMarkIndex.get(column);
    return index == null ? OptionalLong.empty() : OptionalLong.of(index);
  }

  public String name() {
    return name;
  }

  /** Has something run, which must not wait, whenever a scan finds bytes of it damaged. */
  public void onDamage(Runnable told) {
    suspicion = told;
  }

  /** An error of reading a column, with where it happened. */
  EngineException unreadable(String column, EngineException why) {
    return failed("column " + column, why);
  }

  /** An error of reading a text index. */
  EngineException unreadableIndex(String index, EngineException why) {
    return failed("text index " + index, why);
  }

  @SuppressWarnings("ReferenceEquality")
  private EngineException failed(String what, EngineException why) {
    if (why.code().kind() == ErrorCode.Kind.CORRUPTION) {
      suspicion.run();
    }
    String place = "part " + name + ", " + what + ": ";
    if (String.valueOf(why.getMessage()).startsWith(place)) {
      return why;
    }
    // Only a part of an open table is watched. No statement can check the others.
    boolean advises =
        suspicion != UNWATCHED
            && why.code().kind() == ErrorCode.Kind.CORRUPTION
            && !MAY_BE_SOUND.contains(why.code());
    String message = advises ? withoutRemedy(why.getMessage()) + REPAIR : why.getMessage();
    return new EngineException(why.code(), place + message, why);
  }

  /** A message about damage without its general remedy, for a caller that has a better one. */
  @Internal
  public static String withoutRemedy(String message) {
    return REMEDY.matcher(String.valueOf(message)).replaceFirst("");
  }

  /** The version of a replicated table's schema that it was written with; 0 if it does not say. */
  public int metadataVersion() throws IOException {
    if (metadataVersion < 0) {
      metadataVersion = MetadataVersionFile.of(disk);
    }
    return metadataVersion;
  }

  public Disk disk() {
    return disk;
  }

  /** Sizes of the files directly in the part, by name. */
  public Map<String, Long> files() {
    return files;
  }

  /** Size of all these files. */
  public long sizeBytes() {
    return sizeBytes;
  }

  /**
   * Whether the part has a file of a skip index. CLEAR INDEX of ClickHouse 26.7 can leave files
   * behind that checksums.txt does not list, and they do not count.
   */
  public boolean hasIndexFile(String file) {
    return files.containsKey(file)
        && checksums.map(listed -> listed.files().containsKey(file)).orElse(true);
  }

  public Optional<ChecksumsFile> checksums() {
    return checksums;
  }

  /** The columns in the order of columns.txt. */
  public Map<String, DataType> columns() {
    return columns;
  }

  /** How a column that the part holds is stored. */
  @Internal
  public Seen stored(String column) {
    Seen altered = seen.get(column);
    DataType type = columns.get(column);
    return altered != null ? altered : new Seen(column, type, type, Optional.empty());
  }

  /** Patch parts whose updates the rows have yet to get, the oldest first. */
  public List<LoadedPart> patches() {
    return patching.patches;
  }

  /** Whether a patch has values of a column. */
  public boolean patched(String column) {
    return patching.columns.contains(column);
  }

  /** The columns that are {@link #patched(String)}. */
  @Internal
  public Set<String> patchedColumns() {
    return Collections.unmodifiableSet(patching.columns);
  }

  /**
   * For a patch part: the parts that its rows name, with the number of rows for each. Those parts
   * may have been merged or mutated since. Only the first call may read data.
   */
  @Internal
  public SortedMap<PartName, Long> patchedRowCounts(MarkCache marks, BufferAllocator allocator)
      throws IOException {
    return sources.rowCounts(this, marks, allocator);
  }

  /** For a patch part: false if it updates no row of a part. It reads no data. */
  @Internal
  public boolean mayUpdate(PartName part) {
    return sources.mayUpdate(this, part);
  }

  /** For a patch part: what is known of the parts that it names. */
  @Internal
  public PatchSources sources() {
    return sources;
  }

  /** Whether rows may be marked as deleted. */
  public boolean masked() {
    return holds(VirtualColumns.ROW_EXISTS) || patched(VirtualColumns.ROW_EXISTS);
  }

  /** The directory of a projection in a part. */
  public static String projectionDirectory(String projection) {
    return projection + PartProjections.SUFFIX;
  }

  /** Whether a name in a part is that of a projection's directory. */
  public static boolean isProjectionDirectory(String name) {
    return name.endsWith(PartProjections.SUFFIX);
  }

  /** The names of the projections that it has, without those that a pending ALTER takes away. */
  public List<String> projections() {
    return projections.names().stream()
        .filter(one -> !hidesIndex(projectionDirectory(one)))
        .toList();
  }

  /**
   * One of {@link #projections} as a part, which has this one's name. Empty if it is damaged.
   *
   * @param indexGranularity of the projection, for marks that do not tell it
   */
  public Optional<LoadedPart> projection(
      String projection, long indexGranularity, BufferAllocator allocator) {
    if (!projections().contains(projection)) {
      return Optional.empty();
    }
    Optional<LoadedPart> opened = projections.open(projection, name, indexGranularity, allocator);
    opened.ifPresent(own -> own.onDamage(suspicion));
    opened.ifPresent(own -> own.cached.belongTo(cached));
    return opened;
  }

  /** Whether a skip index may not fit the rows as they are read. */
  boolean hidesIndex(String index) {
    return hidesStoredIndex(index) || patching.indexes.contains(index);
  }

  /** Whether a skip index does not even fit the rows that no patch has changed. */
  boolean hidesStoredIndex(String index) {
    return hiddenIndexes.contains(index);
  }

  /** Whether columns.txt has a column of that name. */
  public boolean holds(String column) {
    return columns.containsKey(column);
  }

  public Optional<SerializationFile> serialization() {
    return serialization;
  }

  public Optional<CodecChain> defaultCodec() {
    return defaultCodec;
  }

  /** When its rows expire, if that is known. */
  public Optional<TtlFile> ttl() {
    return ttl;
  }

  /** Damaged times are as good as none: the next merge finds them out anew. */
  private static Optional<TtlFile> ttl(byte[] content) {
    try {
      return Optional.of(TtlFile.read(content, TtlFile.NAME));
    } catch (EngineException e) {
      return Optional.empty();
    }
  }

  /** Format of the files of marks; Compact parts are those whose format is. */
  public MarkFormat markFormat() {
    return markFormat;
  }

  public boolean compact() {
    return markFormat.compact();
  }

  public long rowCount() {
    return rowCount;
  }

  public int granuleCount() {
    return granuleStarts.length - 1;
  }

  /** First row of granule {@code granule}, or the row count for the one behind the last. */
  public long granuleStart(int granule) {
    return granuleStarts[granule];
  }

  /** Rows of granule {@code granule}. */
  public int rowsIn(int granule) {
    return Math.toIntExact(granuleStarts[granule + 1] - granuleStarts[granule]);
  }

  /** The granule that holds row {@code row}. */
  public int granuleOf(long row) {
    int found = Arrays.binarySearch(granuleStarts, row);
    return found >= 0 ? found : -found - 2;
  }

  @Override
  public String toString() {
    return name;
  }

  /** What caches know this part by. They outlive it, and must not keep its metadata in memory. */
  CachedPart.View identity() {
    return identity;
  }

  /** The part's place in the cache of columns. */
  @Internal
  public CachedPart cached() {
    return cached;
  }

  /** The size of the content of a column's files; 0 if checksums.txt does not tell it. */
  long uncompressedBytes(String column) {
    return columnBytes(column, false);
  }

  /** The size of a column's files; 0 if checksums.txt does not tell it. */
  long compressedBytes(String column) {
    return columnBytes(column, true);
  }

  private long columnBytes(String column, boolean compressed) {
    if (compact()
        || checksums.isEmpty()
        || !holds(column)
        || !stored(column).storedName().equals(column)) {
      return 0;
    }
    long sizeBytes = 0;
    for (var stream : streams(column)) {
      Optional<String> stem = fileOf(stream);
      ChecksumsFile.Entry file =
          stem.isEmpty() ? null : checksums.get().files().get(stem.get() + ".bin");
      if (file != null && file.content().isPresent()) {
        sizeBytes += compressed ? file.sizeBytes() : file.content().get().sizeBytes();
      }
    }
    return sizeBytes;
  }
}
