package io.coppice.parquet;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.columnar.ByteRanges;
import io.coppice.rowformat.columnar.ColumnarFile;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.util.OversizedAllocationException;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.RowGroup;

/** A Parquet file whose footer has been read. Thread-safe; the owner closes it. */
final class RowGroups implements ColumnarFile {
  /** A reader that begins within a page decodes that page's earlier rows again. */
  private static final int MAX_SKIPPED_PAGE_BYTES = 2 << 20;

  private static final int SKIPPED_BATCH_ROWS = 8192;

  private final ParquetFile file;
  private final String name;
  private final FileMetaData footer;
  private final Map<String, Node> nodes = new LinkedHashMap<>();
  private final LostNulls lostNulls;

  private RowGroups(RowGroups stored, List<Node> columns, LostNulls lostNulls) {
    this.file = stored.file;
    this.name = stored.name;
    this.footer = stored.footer;
    this.lostNulls = lostNulls;
    columns.forEach(node -> nodes.put(node.name(), node));
  }

  private RowGroups(ParquetFile file, String name) throws IOException {
    this.lostNulls = LostNulls.ACCEPTED;
    this.file = file;
    this.name = name;
    this.footer = file.footer();
    for (Node node : FileSchema.of(footer.getSchema())) {
      if (nodes.put(node.name(), node) != null) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN,
            "column %s is in the file twice; write the Parquet file again with a different name for each column",
            node.name());
      }
    }
    for (int i = 0; i < groupCount(); i++) {
      RowGroup group = footer.getRow_groups().get(i);
      // count() reads no page, so only this would notice a wrong number.
      boolean tooMany =
          group.getColumns().stream()
              .allMatch(
                  chunk ->
                      chunk.isSetMeta_data()
                          && chunk.getMeta_data().getNum_values() < group.getNum_rows());
      if (group.getNum_rows() < 0 || (tooMany && group.getNum_rows() > 0)) {
        throw Damage.broken("row group %d has %d rows", i + 1, group.getNum_rows());
      }
    }
  }

  /** Reads the footer. The bytes are taken over, also after a failure. */
  static RowGroups open(ByteRanges bytes, String name) throws IOException {
    try {
      return Damage.named(name, () -> new RowGroups(new ParquetFile(bytes), name));
    } catch (IOException | RuntimeException | Error e) {
      bytes.close();
      throw e;
    }
  }

  @Override
  public Map<String, DataType> columns() {
    Map<String, DataType> types = new LinkedHashMap<>();
    nodes.forEach((column, node) -> types.put(column, node.type()));
    return types;
  }

  @Override
  public boolean isJsonText(String column) {
    return nodes.containsKey(column) && nodes.get(column).hasJsonText();
  }

  @Override
  public DataType knownType(String column) {
    return nodes.get(column).knownType();
  }

  @Override
  public DataType givenType(String column, DataType wanted, boolean nullAsDefault) {
    return LeafTypes.given(nodes.get(column), wanted, nullAsDefault);
  }

  @Override
  public ColumnarFile withLogicalTypes(ZoneId zone, FormatSettings settings) {
    List<Node> stored = List.copyOf(nodes.values());
    List<Node> logical =
        stored.stream()
            .map(new LogicalColumns(footer, zone, settings.is(FormatSetting.STANDARD_TIMES))::of)
            .map(node -> LogicalColumns.withNullableFields(node, false))
            .toList();
    boolean former = !logical.equals(stored) && !settings.infersNewTypes();
    return new RowGroups(
        this, former ? stored : logical, LostNulls.inferred(name, settings, former));
  }

  @Override
  public RowGroups inZonesOf(Map<String, DataType> declared, ZoneId zone) {
    return new RowGroups(
        this,
        nodes.values().stream()
            .map(
                node ->
                    LogicalColumns.inZonesOf(
                        node, declared.getOrDefault(node.name(), node.type()), zone))
            .toList(),
        lostNulls);
  }

  /** This file, but a list that is NULL is an error in a column. Closing either closes both. */
  RowGroups refusingNullLists(String column) {
    return new RowGroups(this, List.copyOf(nodes.values()), lostNulls.refusingLists(column));
  }

  @Override
  public byte[] metadata() throws IOException {
    return Damage.named(
        name,
        () ->
            new FooterRow(footer, nodes.values().stream().flatMap(RowGroups::leaves).toList())
                .text(file.footerBytes()));
  }

  @Override
  public int groupCount() {
    return footer.getRow_groupsSize();
  }

  @Override
  public long rowCount(int group) {
    return footer.getRow_groups().get(group).getNum_rows();
  }

  private static Stream<Node> leaves(Node node) {
    return node.leaf().isPresent()
        ? Stream.of(node)
        : node.children().stream().flatMap(RowGroups::leaves);
  }

  private Optional<ColumnChunk> findChunk(int group, Node leaf) {
    List<ColumnChunk> chunks = footer.getRow_groups().get(group).getColumns();
    int number = leaf.leaf().orElseThrow().number();
    return number < chunks.size() ? Optional.of(chunks.get(number)) : Optional.empty();
  }

  private ColumnMetaData chunk(int group, Node leaf) throws IOException {
    Optional<ColumnChunk> chunk = findChunk(group, leaf);
    if (chunk.filter(ColumnChunk::isSetCrypto_metadata).isPresent()) {
      throw Damage.unsupported("the encryption of column %s", leaf.name());
    }
    if (chunk.map(ColumnChunk::getFile_path).filter(path -> !path.isEmpty()).isPresent()) {
      throw Damage.unsupported(
          "column %s in another file, %s,", leaf.name(), chunk.get().getFile_path());
    }
    return chunk
        .map(ColumnChunk::getMeta_data)
        .orElseThrow(
            () ->
                Damage.broken(
                    "row group %d lacks column %s", group + 1, leaf.leaf().orElseThrow().path()));
  }

  @Override
  public long sizeBytes(int group, String column) {
    double size = 0;
    for (Node leaf : leaves(nodes.get(column)).toList()) {
      ColumnMetaData chunk = findChunk(group, leaf).map(ColumnChunk::getMeta_data).orElse(null);
      if (chunk == null) {
        continue; // its reader refuses it
      }
      int width = leaf.type().withoutNullable().widthBytes();
      size += (double) chunk.getNum_values() * (width > 0 ? width : Long.BYTES);
      if (width <= 0) {
        long unencoded =
            chunk.isSetSize_statistics()
                ? chunk.getSize_statistics().getUnencoded_byte_array_data_bytes()
                : 0;
        size += (double) Math.max(unencoded, chunk.getTotal_uncompressed_size());
      }
    }
    return (long) Math.max(0, Math.min(size, 1e15));
  }

  @Override
  public boolean canSkip(int group, String column) throws IOException {
    Node node = nodes.get(column);
    return !file.isRemote()
        && node.leaf().isPresent()
        && Damage.named(
            name,
            () -> {
              ColumnMetaData chunk = chunk(group, node);
              try (ReservedPages reserved = new ReservedPages()) {
                return FlatColumn.reads(node, node.type(), chunk)
                    && new PageStream(file, chunk, column, List.of(), reserved).nextSizeBytes()
                        <= MAX_SKIPPED_PAGE_BYTES;
              }
            });
  }

  @Override
  public Optional<Statistics> statistics(int group, String column) {
    Node node = nodes.get(column);
    return node.leaf()
        .flatMap(leaf -> findChunk(group, node))
        .map(ColumnChunk::getMeta_data)
        .flatMap(chunk -> ChunkStatistics.read(footer, node, chunk));
  }

  @Override
  public GroupReader read(int group, Map<String, DataType> wanted, boolean nullAsDefault)
      throws IOException {
    return read(group, wanted, nullAsDefault, List.of(new RowRange(0, rowCount(group))));
  }

  @Override
  public GroupReader read(
      int group, Map<String, DataType> wanted, boolean nullAsDefault, List<RowRange> ranges)
      throws IOException {
    ReservedPages reserved = new ReservedPages();
    try {
      return Damage.named(name, () -> new Reader(group, wanted, nullAsDefault, ranges, reserved));
    } catch (IOException | RuntimeException | Error e) {
      reserved.close();
      throw e;
    }
  }

  private Optional<PageIndex> pageIndex(int group, Node node) throws IOException {
    return node.leaf().isPresent() && chunk(group, node).getNum_values() == rowCount(group)
        ? PageIndex.read(file, findChunk(group, node).orElseThrow(), rowCount(group))
        : Optional.empty();
  }

  @Override
  public NavigableMap<Long, Optional<Statistics>> pageStatistics(int group, String column)
      throws IOException {
    Node node = nodes.get(column);
    return Damage.named(
        name,
        () -> {
          Optional<PageIndex> index = pageIndex(group, node);
          return index.isPresent()
              ? index.get().statistics(footer, node)
              : Collections.emptyNavigableMap();
        });
  }

  @Override
  public boolean mayContain(int group, String column, FieldVector values) throws IOException {
    Node node = nodes.get(column);
    return node.leaf().isEmpty()
        || Damage.named(
            name, () -> BloomFilters.mayContain(file, node, chunk(group, node), values));
  }

  /** A page of each wanted column is in memory. */
  private final class Reader implements GroupReader {
    private final List<ColumnDecoder> decoders = new ArrayList<>();

    /** The pages that each decoder has; none stands for all. */
    private final List<List<PageIndex.Span>> spans = new ArrayList<>();

    private final ReservedPages reserved;
    private final long groupRows;
    private List<BatchColumn> columns = List.of();
    private long rowsLeft;

    Reader(
        int group,
        Map<String, DataType> wanted,
        boolean nullAsDefault,
        List<RowRange> ranges,
        ReservedPages reserved)
        throws IOException {
      this.reserved = reserved;
      groupRows = rowCount(group);
      rowsLeft = groupRows;
      if (rowsLeft == 0) {
        return;
      }
      List<ColumnMetaData> chunks = new ArrayList<>();
      boolean whole = ranges.equals(List.of(new RowRange(0, groupRows)));
      for (String column : wanted.keySet()) {
        Optional<PageIndex> index = whole ? Optional.empty() : pageIndex(group, nodes.get(column));
        spans.add(index.map(known -> known.spans(ranges)).orElse(List.of()));
        if (index.isEmpty()) {
          for (Node leaf : leaves(nodes.get(column)).toList()) {
            chunks.add(chunk(group, leaf));
          }
        }
      }
      ParquetFile fetched = file.fetching(chunks, reserved);
      for (Map.Entry<String, DataType> column : wanted.entrySet()) {
        List<PageIndex.Span> own = spans.get(decoders.size());
        VectorColumn.Pages pages =
            leaf -> new PageStream(fetched, chunk(group, leaf), leaf.name(), own, reserved);
        Node node = nodes.get(column.getKey());
        DataType type = LeafTypes.given(node, column.getValue(), nullAsDefault);
        decoders.add(
            node.leaf().isPresent() && FlatColumn.reads(node, type, chunk(group, node))
                ? new FlatColumn(node, type, pages.of(node))
                : new VectorColumn(node, type, pages, footer.getCreated_by(), lostNulls));
      }
    }

    @Override
    public int next(int maxRows, BatchMemory memory) throws IOException {
      return rowsLeft == 0 ? 0 : decoding(() -> decode(maxRows, memory));
    }

    private int decoding(Damage.Work<Integer> work) throws IOException {
      try {
        return Damage.named(name, work);
      } catch (OutOfMemoryException | OversizedAllocationException e) {
        throw DirectMemory.lacking(e, "reading " + name);
      }
    }

    /** A batch ends where a page of any column does, so that each column has one form. */
    private int decode(int maxRows, BatchMemory memory) throws IOException {
      int rows = (int) Math.min(maxRows, rowsLeft);
      for (ColumnDecoder decoder : decoders) {
        rows = Math.min(rows, decoder.available());
      }
      columns = new ArrayList<>(decoders.size());
      for (ColumnDecoder decoder : decoders) {
        columns.add(decoder.read(rows, memory));
      }
      rowsLeft -= rows;
      return rows;
    }

    @Override
    public List<BatchColumn> columns() {
      return columns;
    }

    @Override
    public void skip(long rows, BatchMemory memory) throws IOException {
      long from = groupRows - rowsLeft;
      for (int i = 0; i < decoders.size(); i++) {
        ColumnDecoder decoder = decoders.get(i);
        long own =
            spans.get(i).isEmpty() ? rows : PageIndex.rowCount(spans.get(i), from, from + rows);
        decoding(
            () -> {
              for (long left = own - decoder.skipPages(own); left > 0; memory.release()) {
                int some = (int) Math.min(left, Math.min(SKIPPED_BATCH_ROWS, decoder.available()));
                Cancellation.spend(some);
                decoder.read(some, memory);
                left -= some;
              }
              return 0;
            });
      }
      rowsLeft -= rows;
    }

    @Override
    public void close() {
      reserved.close();
      decoders.forEach(ColumnDecoder::close);
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
