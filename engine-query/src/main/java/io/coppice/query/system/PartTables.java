package io.coppice.query.system;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.PartitionColumns;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsSubstreamsFile;
import io.coppice.parts.format.MinMaxFile;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.format.UuidFile;
import io.coppice.parts.inspect.PartSizes;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartState;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** The tables parts, parts_columns, detached_parts and data_skipping_indices. Stateless. */
final class PartTables {

  private static final String[] TTL_COLUMNS =
      Stream.concat(
              Stream.of("delete_ttl_info_min", "delete_ttl_info_max"),
              Stream.of("move", "recompression", "group_by", "rows_where")
                  .flatMap(
                      kind ->
                          Stream.of("expression", "min", "max")
                              .map(fact -> kind + "_ttl_info." + fact)))
          .toArray(String[]::new);

  private PartTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put("parts", asked -> eachPart(asked, "name", PartTables::part));
    sources.put("parts_columns", asked -> eachPart(asked, "name", PartTables::columns));
    sources.put(
        "projection_parts", asked -> eachPart(asked, "parent_name", PartTables::projections));
    sources.put("projections", ProjectionTables::rows);
    sources.put(
        "detached_parts",
        asked -> ServedTables.rows(asked.tables(), (table, rows) -> detached(asked, table, rows)));
    sources.put(
        "data_skipping_indices",
        asked -> ServedTables.rows(asked.tables(), (table, rows) -> indexes(asked, table, rows)));
  }

  private interface OfPart {
    void add(At at, LoadedPart part, List<SystemRow> rows) throws IOException;
  }

  /** A part's place. */
  private record At(SystemTables.Asked asked, Table table, Part part, boolean active, ZoneId zone) {
    Engine engine() {
      return asked.engine();
    }

    TableDefinition definition() {
      return table.definition();
    }
  }

  private static List<SystemRow> eachPart(SystemTables.Asked asked, String nameColumn, OfPart of)
      throws IOException {

    String named = asked.settings().getOrDefault(QueryKeys.SESSION_TIMEZONE.name(), "");
    ZoneId zone = named.isEmpty() ? ZoneOffset.UTC : ZoneId.of(named);
    return ServedTables.rows(
        asked.tables(),
        (table, rows) -> {
          Set<Part> active = Set.copyOf(table.activeParts());
          for (Part part : table.allParts()) {
            if (asked.allows(nameColumn, part.name().text())
                && asked.allows("partition_id", part.name().partition())) {
              add(new At(asked, table, part, active.contains(part), zone), of, rows);
            }
          }
        });
  }

  private static void add(At at, OfPart of, List<SystemRow> rows) throws IOException {
    int before = rows.size();
    Optional<LoadedPart> tried = Optional.empty();
    while (!at.part().loaded().equals(tried)) {
      tried = at.part().loaded();
      try {
        of.add(at, tried.orElseThrow(), rows);
        // A whole row takes several KiB, and a server can have 100,000 parts.
        rows.subList(before, rows.size()).replaceAll(row -> row.only(at.asked().wanted()).copy());
        return;
      } catch (NoSuchFileException e) {
        // It was deleted while it was looked at, or has gone to another disk.
        rows.subList(before, rows.size()).clear();
      }
    }
  }

  private static void part(At at, LoadedPart part, List<SystemRow> rows) throws IOException {

    SystemRow row = common(at, part);
    row.set("files", part.checksums().map(c -> c.files().size()).orElse(part.files().size()));
    row.lazy("primary_key_size", () -> PartSizes.of(part).primaryIndex());
    long granuleBytes = Long.BYTES * (part.granuleCount() + 1L); // the first row of each
    row.set("index_granularity_bytes_in_memory", granuleBytes);
    row.set("index_granularity_bytes_in_memory_allocated", granuleBytes);
    if (at.asked()
        .wants(
            "secondary_indices_compressed_bytes",
            "secondary_indices_uncompressed_bytes",
            "secondary_indices_marks_bytes")) {
      IndexSizes indexes =
          IndexSizes.of(part, indexNames(at.table())).values().stream()
              .reduce(IndexSizes.NONE, IndexSizes::plus);
      row.set("secondary_indices_compressed_bytes", indexes.compressed());
      row.set("secondary_indices_uncompressed_bytes", indexes.uncompressed());
      row.set("secondary_indices_marks_bytes", indexes.marks());
    }
    row.lazy("default_compression_codec", () -> codec(part));
    row.set("visible", at.active());
    hashes(part, row);
    row.set("has_lightweight_delete", part.columns().containsKey("_row_exists"));
    row.set("projections", part.projections());
    if (at.asked().wants(TTL_COLUMNS)) {
      ttl(part, row);
    }
    rows.add(row);
  }

  private static void projections(At at, LoadedPart part, List<SystemRow> rows) throws IOException {
    if (part.projections().isEmpty()) {
      return;
    }
    Map<String, Long> granularities = new LinkedHashMap<>();
    Projection.supported(at.definition())
        .forEach(one -> granularities.put(one.name(), one.table().settings().indexGranularity()));

    for (String name : part.projections()) {
      SystemRow row = common(at, part);
      row.set("name", name);
      row.set("parent_name", part.name());
      row.set("parent_uuid", Optional.of(row.text("uuid")).filter(uuid -> !uuid.isEmpty()));
      row.set("parent_part_type", part.compact() ? "Compact" : "Wide");
      sizes(at, "parent_", part, row);
      row.set("path", part.disk().describe(LoadedPart.projectionDirectory(name)) + "/");
      if (at.asked()
          .wants(
              "is_broken",
              "part_type",
              "marks",
              "rows",
              "bytes_on_disk",
              "data_compressed_bytes",
              "data_uncompressed_bytes",
              "marks_bytes",
              "default_compression_codec",
              "hash_of_all_files",
              "hash_of_uncompressed_files",
              "uncompressed_hash_of_compressed_files",
              "primary_key_bytes_in_memory",
              "primary_key_bytes_in_memory_allocated")) {
        long granularity =
            granularities.getOrDefault(name, at.definition().settings().indexGranularity());
        Optional<LoadedPart> own = part.projection(name, granularity, at.engine().allocator());
        row.set("is_broken", own.isEmpty());
        if (own.isPresent()) {
          row.set("part_type", own.get().compact() ? "Compact" : "Wide");
          sizes(at, "", own.get(), row);
          row.lazy("default_compression_codec", () -> codec(own.get()));
          hashes(own.get(), row);
          indexMemory(at, own.get(), row);
        }
      }
      rows.add(row);
    }
  }

  private static void sizes(At at, String prefix, LoadedPart part, SystemRow row) {
    row.set(prefix + "marks", marks(part));
    row.set(prefix + "rows", part.rowCount());
    if (at.asked()
        .wants(
            prefix + "bytes_on_disk",
            prefix + "data_compressed_bytes",
            prefix + "data_uncompressed_bytes",
            prefix + "marks_bytes")) {
      PartSizes sizes = PartSizes.of(part);
      row.set(prefix + "bytes_on_disk", sizes.onDisk());
      row.set(prefix + "data_compressed_bytes", sizes.data().compressed());
      row.set(prefix + "data_uncompressed_bytes", sizes.data().uncompressed());
      row.set(prefix + "marks_bytes", sizes.marks());
    }
  }

  private static void indexMemory(At at, LoadedPart part, SystemRow row) {
    long sizeBytes = at.table().storage().state().resources().marks().primaryIndexBytes(part);
    row.set("primary_key_bytes_in_memory", sizeBytes);
    row.set("primary_key_bytes_in_memory_allocated", sizeBytes);
  }

  private static void hashes(LoadedPart part, SystemRow row) {
    if (part.checksums().isPresent()) {
      ChecksumsFile sums = part.checksums().get();
      row.lazy("hash_of_all_files", () -> sums.hashOfAllFiles().numberHex());
      row.lazy("hash_of_uncompressed_files", () -> sums.hashOfUncompressedFiles().numberHex());
      row.lazy(
          "uncompressed_hash_of_compressed_files",
          () -> sums.uncompressedHashOfCompressedFiles().numberHex());
    }
  }

  private static String codec(LoadedPart part) {
    String text = part.defaultCodec().map(CodecChain::text).orElse("CODEC(LZ4)");
    return text.substring("CODEC(".length(), text.length() - 1);
  }

  private static void ttl(LoadedPart part, SystemRow row) throws IOException {
    if (!part.files().containsKey(TtlFile.NAME)) {
      return;
    }
    TtlFile ttl = TtlFile.read(part.readAll(TtlFile.NAME, TtlFile.LIMIT_BYTES), TtlFile.NAME);
    ttl.table()
        .ifPresent(
            times -> {
              row.time("delete_ttl_info_min", shown(times.minSeconds()) * 1000);
              row.time("delete_ttl_info_max", shown(times.maxSeconds()) * 1000);
            });
    rules(ttl, TtlFile.RuleKind.MOVES, "move_ttl_info", row);
    rules(ttl, TtlFile.RuleKind.RECOMPRESSION, "recompression_ttl_info", row);
    rules(ttl, TtlFile.RuleKind.GROUP_BY, "group_by_ttl_info", row);
    rules(ttl, TtlFile.RuleKind.ROWS_WHERE, "rows_where_ttl_info", row);
  }

  private static void rules(TtlFile ttl, TtlFile.RuleKind kind, String column, SystemRow row) {
    List<TtlFile.Rule> rules = ttl.rules().getOrDefault(kind, List.of());
    row.set(column + ".expression", rules.stream().map(TtlFile.Rule::subject).toList());
    row.numbers(column + ".min", rules.stream().map(r -> shown(r.times().minSeconds())).toList());
    row.numbers(column + ".max", rules.stream().map(r -> shown(r.times().maxSeconds())).toList());
  }

  /** The nearest DateTime: a TTL may have times before 1970 or after 2106. */
  private static long shown(long seconds) {
    return Math.max(0, Math.min(seconds, 0xFFFFFFFFL));
  }

  /** What parts and parts_columns both tell of a part. */
  private static SystemRow common(At at, LoadedPart part) throws IOException {
    PartName name = at.part().name();
    SystemRow row = new SystemRow();
    if (at.asked().wants("partition")) {
      row.set("partition", partition(at, part));
    }
    row.set("name", name.text());
    if (part.files().containsKey(UuidFile.NAME) && at.asked().wants("uuid", "parent_uuid")) {
      byte[] uuid = part.readAll(UuidFile.NAME, UuidFile.LIMIT_BYTES);
      row.set("uuid", UuidFile.read(uuid, UuidFile.NAME).uuid());
    }
    row.set("part_type", part.compact() ? "Compact" : "Wide");
    row.set("active", at.active());
    sizes(at, "", part, row);
    row.set("refcount", 1 + at.part().leaseCount());
    row.set("removal_state", removalState(at.part()));
    row.set("is_frozen", at.part().isFrozen());
    if (at.part().state() == PartState.OUTDATED) {
      TimeSource time = at.engine().config().time();
      row.time(
          "remove_time",
          time.wallMillis() - (time.monotonicNanos() - at.part().outdatedNanos()) / 1_000_000);
    }
    indexMemory(at, part, row);
    row.set("partition_id", name.partition());
    row.set("min_block_number", name.minBlock());
    row.set("max_block_number", name.maxBlock());
    row.set("level", name.level());
    row.set("data_version", name.dataVersion());
    row.set("database", at.table().name().database());
    row.set("table", at.table().name().table());
    row.set("engine", engineName(at.table()));
    if (at.asked().wants("disk_name")) {
      row.set("disk_name", at.table().diskOf(at.part()));
    }
    if (at.asked().wants("path")) {
      row.set("path", part.disk().describe("") + "/");
    }
    if (at.asked().wants("modification_time", "column_modification_time")) {
      modified(at.engine(), part.disk())
          .ifPresent(
              millis ->
                  row.time("modification_time", millis).time("column_modification_time", millis));
    }
    if (at.asked().wants("min_date", "max_date", "min_time", "max_time")) {
      extremes(at, part, row);
    }
    return row;
  }

  /** Marks of a part, the final one included where its format has one. */
  static long marks(LoadedPart part) {
    int granules = part.granuleCount();
    return granules + (granules > 0 && part.markFormat().rows() ? 1L : 0L);
  }

  /** The name of a table's engine. */
  static String engineName(Table table) {
    return table.create().engine().map(Definition::name).orElse("MergeTree");
  }

  private static Optional<Long> modified(Engine engine, Disk disk) throws IOException {
    if (engine.config().path().isEmpty()) {
      return Optional.empty();
    }
    // Parts may share columns.txt by a hard link. Only very old parts have no checksums.txt.
    String own = disk.exists("checksums.txt") ? "checksums.txt" : "columns.txt";
    return disk.modifiedMillis(own).stream().boxed().findFirst();
  }

  /** The partition's value as {@code system.parts} prints it. */
  static String partition(Engine engine, TableDefinition table, LoadedPart part, ZoneId zone)
      throws IOException {
    List<Expression> key = table.partitionKey();
    if (part.name().startsWith("patch-")) {
      return PartName.parse(part.name()).partition(); // which has a key of its own
    }
    if (table.oldSyntax()) {
      String id = part.name();
      return id.length() >= 6 ? id.substring(0, 6) : id;
    }
    if (key.isEmpty()) {
      return "tuple()";
    }
    ExpressionCompiler compiler = ExpressionCompiler.of(types(table));
    List<DataType> types;
    try {
      types = key.stream().map(compiler::typeOf).toList();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return PartName.parse(part.name()).partition(); // a function of the key is missing
    }
    List<FieldVector> vectors = vectors(types, engine.allocator());
    try {
      PartitionFile.read(
          part.readAll(PartitionFile.NAME, PartitionFile.LIMIT_BYTES),
          PartitionFile.NAME,
          types,
          vectors);
      boolean one = types.size() == 1;
      ValueText.Style style = one ? ValueText.Style.PLAIN : ValueText.Style.QUOTED;
      List<String> values = new ArrayList<>();
      for (int i = 0; i < types.size(); i++) {
        values.add(text(vectors.get(i), 0, types.get(i), style, zone));
      }
      return one ? values.get(0) : "(" + String.join(",", values) + ")";
    } finally {
      Vectors.close(vectors);
    }
  }

  private static String partition(At at, LoadedPart part) throws IOException {
    return partition(at.engine(), at.definition(), part, at.zone());
  }

  private static String text(
      FieldVector vector, int row, DataType type, ValueText.Style style, ZoneId zone) {
    if (Vectors.isNull(vector, row) && style == ValueText.Style.PLAIN) {
      return "ᴺᵁᴸᴸ"; // as where people look
    }
    TextBuffer buffer = new TextBuffer();
    ValueText.of(type, style, zone).append(vector, row, buffer);
    return ByteText.of(buffer.toByteArray());
  }

  private static List<FieldVector> vectors(List<DataType> types, BufferAllocator allocator) {
    List<FieldVector> vectors = new ArrayList<>();
    for (int i = 0; i < types.size(); i++) {
      vectors.add(ArrowMapping.field("partition" + i, types.get(i)).createVector(allocator));
    }
    return vectors;
  }

  private static Map<String, DataType> types(TableDefinition table) {
    return table.columns().stream()
        .collect(
            Collectors.toMap(
                ColumnDefinition::name, ColumnDefinition::type, (a, b) -> a, LinkedHashMap::new));
  }

  /** The least and the greatest day or time of the column of the partition key that has one. */
  private static void extremes(At at, LoadedPart part, SystemRow row) throws IOException {
    for (Map.Entry<String, TypedExpression> named :
        PartitionColumns.of(at.definition()).entrySet()) {
      TypedExpression column = named.getValue();
      boolean date = column.type() == PlainType.DATE;
      boolean fine = column.type().isDateTime64();
      boolean time = fine || column.type().isDateTime();
      String file = MinMaxFile.nameAmong(part.files().keySet(), named.getKey());
      if ((!date && !time) || !part.files().containsKey(file)) {
        continue;
      }
      List<FieldVector> vectors = vectors(List.of(column.type()), at.engine().allocator());
      try {
        FieldVector vector = vectors.get(0);
        MinMaxFile.read(part.readAll(file, MinMaxFile.LIMIT_BYTES), file, column.type(), vector);
        if (fine) {
          long unit = (long) Math.pow(10, column.type().scale());
          row.time("min_time", seconds(vector, 0, unit) * 1000);
          row.time("max_time", seconds(vector, 1, unit) * 1000);
          continue;
        }
        DataType plain = date ? column.type() : new DateTimeType(Optional.empty());
        String kind = date ? "date" : "time";
        row.set("min_" + kind, text(vector, 0, plain, ValueText.Style.PLAIN, ZoneOffset.UTC));
        row.set("max_" + kind, text(vector, 1, plain, ValueText.Style.PLAIN, ZoneOffset.UTC));
      } finally {
        Vectors.close(vectors);
      }
    }
  }

  /** The seconds of a DateTime64, within what a DateTime can show. */
  private static long seconds(FieldVector vector, int row, long unit) {
    long ticks = vector.getDataBuffer().getLong(row * 8L);
    return Math.max(0, Math.min(0xFFFF_FFFFL, ticks / unit));
  }

  /** The names of the streams of each column, where a part lists them. */
  private static Map<String, List<String>> listedStreams(LoadedPart part) throws IOException {
    Map<String, List<String>> streams = new LinkedHashMap<>();
    String file = ColumnsSubstreamsFile.NAME;
    if (part.files().containsKey(file)) {
      ColumnsSubstreamsFile.read(part.readAll(file, ColumnsSubstreamsFile.LIMIT_BYTES), file)
          .columns()
          .forEach(
              column ->
                  streams.put(
                      column.name(),
                      column.streams().stream()
                          .filter(name -> !name.endsWith(".dict_prefix"))
                          .toList()));
    }
    return streams;
  }

  /** The streams of a Wide part's column that have files, by their names before hashing. */
  private static List<String> wideStreams(LoadedPart part, String column) {
    return part.streams(column).stream()
        .filter(stream -> part.fileOf(stream).isPresent())
        .map(Substream::name)
        .toList();
  }

  private static void columns(At at, LoadedPart part, List<SystemRow> rows) throws IOException {

    SystemRow ofPart = common(at, part);
    boolean withStreams = at.asked().wants("substreams", "filenames");
    boolean withSubcolumns = PartSubcolumns.areWanted(at.asked());
    Map<String, PartSizes.OfColumn> bytes =
        withStreams
                || withSubcolumns
                || at.asked()
                    .wants(
                        "column_bytes_on_disk",
                        "column_data_compressed_bytes",
                        "column_data_uncompressed_bytes",
                        "column_marks_bytes")
            ? PartSizes.columns(part, at.engine().allocator())
            : Map.of();
    Map<String, List<String>> listed =
        part.compact() && withStreams ? listedStreams(part) : Map.of();
    Map<String, TtlFile.Times> ttls = new LinkedHashMap<>();
    if (at.asked().wants("column_ttl_min", "column_ttl_max")) {
      part.ttl()
          .ifPresent(ttl -> ttl.columns().forEach(rule -> ttls.put(rule.subject(), rule.times())));
    }
    int position = 0;
    for (Map.Entry<String, DataType> column : part.columns().entrySet()) {
      position++;
      if (!at.asked().allows("column", column.getKey())) {
        continue;
      }
      SystemRow row = ofPart.copy();
      String name = column.getKey();
      row.set("column", name);
      row.lazy("type", column.getValue()::text);
      row.set("column_position", position);
      at.definition()
          .column(name)
          .flatMap(ColumnDefinition::expression)
          .ifPresent(
              value -> {
                row.set("default_kind", at.definition().column(name).get().defaultKind().name());
                row.set("default_expression", value.text());
              });
      PartSizes.OfColumn size = bytes.get(name);
      if (size != null) {
        row.set("column_bytes_on_disk", size.onDisk());
        row.set("column_data_compressed_bytes", size.data().compressed());
        row.set("column_data_uncompressed_bytes", size.data().uncompressed());
        row.set("column_marks_bytes", size.marks());
        List<String> streams =
            part.compact() ? listed.getOrDefault(name, List.of()) : wideStreams(part, name);
        row.set("substreams", streams);
        if (withSubcolumns && ArrowMapping.readable(column.getValue())) {
          PartSubcolumns.addTo(row, part, name);
        }
        row.set(
            "filenames", part.compact() ? Collections.nCopies(streams.size(), "") : size.streams());
      }
      if (ttls.containsKey(name)) {
        row.time("column_ttl_min", shown(ttls.get(name).minSeconds()) * 1000);
        row.time("column_ttl_max", shown(ttls.get(name).maxSeconds()) * 1000);
      }
      boolean sparse =
          part.serialization()
              .flatMap(s -> s.info(name))
              .map(info -> info.kind() == SerializationFile.Kind.SPARSE)
              .orElse(false);
      row.set("serialization_kind", sparse ? "Sparse" : "Default");

      rows.add(row);
    }
  }

  private static void detached(SystemTables.Asked asked, Table table, List<SystemRow> rows)
      throws IOException {
    Disk directory = table.directory();
    if (!directory.exists("detached")) {
      return;
    }
    for (Disk.Entry entry : directory.list("detached")) {
      if (!entry.directory()) {
        continue;
      }
      SystemRow row = new SystemRow();
      row.set("database", table.name().database());
      row.set("table", table.name().table());
      row.set("name", entry.name());
      String path = "detached/" + entry.name();
      row.set("disk", table.diskOf(path));
      row.set("path", directory.describe(path));
      if (asked.wants("bytes_on_disk")) {
        long bytes = 0;
        for (Disk.Entry file : directory.list(path)) {
          bytes += file.sizeBytes();
        }
        row.set("bytes_on_disk", bytes);
      }
      if (asked.wants("modification_time") && asked.engine().config().path().isPresent()) {
        directory.modifiedMillis(path).ifPresent(millis -> row.time("modification_time", millis));
      }
      DetachedName.tryParse(entry.name())
          .ifPresent(
              name -> {
                row.set("reason", name.reason().orElse(""));
                row.set("partition_id", name.part().partition());
                row.set("min_block_number", name.part().minBlock());
                row.set("max_block_number", name.part().maxBlock());
                row.set("level", name.part().level());
              });
      rows.add(row);
    }
  }

  private static List<String> indexNames(Table table) {
    return table.definition().indexes().stream().map(CreateTable.Index::name).toList();
  }

  private static Map<String, IndexSizes> indexSizes(Table table) throws IOException {
    Map<String, IndexSizes> sums = new LinkedHashMap<>();
    for (Part part : table.activeParts()) {
      try {
        if (part.loaded().isPresent()) {
          IndexSizes.of(part.loaded().get(), indexNames(table))
              .forEach((name, sizes) -> sums.merge(name, sizes, IndexSizes::plus));
        }
      } catch (NoSuchFileException e) {
        // The part was deleted meanwhile, and no longer counts.
      }
    }
    return sums;
  }

  private static void indexes(SystemTables.Asked asked, Table table, List<SystemRow> rows)
      throws IOException {
    Map<String, IndexSizes> sums =
        asked.wants("data_compressed_bytes", "data_uncompressed_bytes", "marks_bytes")
            ? indexSizes(table)
            : Map.of();
    List<String> written = table.create().indexes().stream().map(CreateTable.Index::name).toList();
    for (CreateTable.Index index : table.definition().indexes()) {
      SystemRow row = new SystemRow();
      row.set("database", table.name().database());
      row.set("table", table.name().table());
      row.set("name", index.name());
      row.set("type", index.type().name());
      row.set("type_full", index.type().text());
      List<Expression> elements =
          index.expression().bare() instanceof Expression.FunctionCall call
                  && call.name().equals("tuple")
              ? call.arguments()
              : List.of(index.expression());
      row.set("expr", String.join(", ", elements.stream().map(Expression::text).toList()));
      row.set("creation", written.contains(index.name()) ? "Explicit" : "Implicit");
      row.set("granularity", index.granularity());
      IndexSizes sizes = sums.getOrDefault(index.name(), IndexSizes.NONE);
      row.set("data_compressed_bytes", sizes.compressed());
      row.set("data_uncompressed_bytes", sizes.uncompressed());
      row.set("marks_bytes", sizes.marks());
      rows.add(row);
    }
  }

  private static String removalState(Part part) {
    return switch (part.state()) {
      case TEMPORARY, PRE_ACTIVE, ACTIVE -> "Cleanup thread hasn't seen this part yet";
      case OUTDATED -> part.leaseCount() > 0 ? "Part is in use" : "Part waits for its removal";
      case DELETING, GONE -> "Part was selected to be removed";
    };
  }
}
