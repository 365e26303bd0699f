package io.coppice.protocol;

import io.coppice.base.error.EngineException;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.column.IndexedVector;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The packets with blocks of one statement, in both directions: the packet's number, the name of a
 * table or an empty string, and a {@link BlockFormat block}, in compressed frames if the statement
 * asks for them. Borrows the connection; the owner closes it.
 */
public final class BlockChannel implements AutoCloseable {
  /** The columns of the block that ends a series. */
  public static final Schema END = new Schema(List.of());

  private static final int MAX_DESCRIPTION_BYTES = 1 << 24;
  private static final Schema PROFILE_EVENTS =
      new Schema(
          List.of(
              ArrowMapping.field("host_name", PlainType.STRING),
              ArrowMapping.field("current_time", new DataType.DateTimeType(Optional.empty())),
              ArrowMapping.field("thread_id", PlainType.UINT64),
              ArrowMapping.field("type", PlainType.INT8),
              ArrowMapping.field("name", PlainType.STRING),
              ArrowMapping.field("value", PlainType.INT64)));

  private final Connection connection;
  private final int revision;
  private final BufferAllocator allocator;
  private final Optional<FrameSource> framesIn;
  private final Optional<FrameSink> framesOut;
  private DynamicForm form;
  private boolean lowCardinality = true;

  /**
   * @param codec of the frames that are sent; empty if blocks are not compressed
   */
  public BlockChannel(
      Connection connection, int revision, Optional<CodecChain> codec, BufferAllocator allocator) {
    this.connection = connection;
    this.revision = revision;
    this.form = BlockFormat.form(revision);
    this.allocator = allocator;
    framesOut = codec.map(chain -> new FrameSink(connection.output(), chain, allocator));
    framesIn = codec.map(chain -> new FrameSource(connection.input(), allocator));
  }

  /** Goes on with another form of Dynamic and JSON than that of the revision. */
  public void use(DynamicForm other) {
    form = other;
  }

  /** Says whether columns of LowCardinality are written as such, or as plain ones. */
  public void useLowCardinality(boolean allowed) {
    lowCardinality = allowed;
  }

  private Schema sent(Schema schema) {
    return lowCardinality
        ? schema
        : new Schema(
            schema.getFields().stream()
                .map(
                    one ->
                        ArrowMapping.field(
                            one.getName(),
                            ArrowMapping.typeOf(one)
                                .rewrite(
                                    type ->
                                        type instanceof DataType.LowCardinalityType low
                                            ? low.inner()
                                            : type)))
                .toList());
  }

  /** Reads the block behind a packet's number and name; the caller owns it. */
  public VectorSchemaRoot read() throws IOException {
    VectorSchemaRoot block = BlockFormat.read(source(true), revision, form, allocator);
    try {
      framesIn.ifPresent(FrameSource::requireFrameEnd);
      return block;
    } catch (EngineException e) {
      block.close();
      throw e;
    }
  }

  /** Writes a packet with a batch, which is borrowed. */
  public void write(int packet, String table, VectorSchemaRoot batch) throws IOException {
    write(packet, table, batch.getSchema(), IndexedVector.of(batch), batch.getRowCount());
  }

  /** Writes a packet with a block of columns that may have a dictionary. */
  public void write(int packet, String table, Schema schema, List<IndexedVector> columns, int rows)
      throws IOException {
    begin(packet, table);
    BlockFormat.write(sent(schema), columns, rows, sink(true), revision, form, allocator);
    endFrame();
  }

  /** Writes a packet with a block that has no rows. */
  public void writeHeader(int packet, String table, Schema schema) throws IOException {
    begin(packet, table);
    BlockFormat.writeHeader(sent(schema), sink(true), revision);
    endFrame();
  }

  /** Writes a ProfileEvents packet without events. Clients wait for one during an INSERT. */
  public void writeProfileEvents() throws IOException {
    begin(ServerPacket.PROFILE_EVENTS.number(), "");
    BlockFormat.writeHeader(PROFILE_EVENTS, sink(compressesLogs()), revision);
    endFrame();
  }

  /** Writes a Log packet with a batch, which is borrowed. */
  public void writeLog(VectorSchemaRoot lines) throws IOException {
    begin(ServerPacket.LOG.number(), "");
    BlockFormat.write(lines, sink(compressesLogs()), revision, allocator);
    endFrame();
  }

  /** Writes a TableColumns packet, from which a client computes the defaults of an INSERT. */
  public void writeTableColumns(String description) throws IOException {
    connection.output().putVarUInt(ServerPacket.TABLE_COLUMNS.number());
    BlockFormat.putString("", sink(compressesLogs()));
    BlockFormat.putString(description, sink(compressesLogs()));
    endFrame();
  }

  /** Reads over what follows the number of a Log or ProfileEvents packet. */
  void skipLog() throws IOException {
    connection.reader().name();
    BlockFormat.read(source(compressesLogs()), revision, allocator).close();
  }

  /** Reads over what follows the number of a TableColumns packet. */
  void skipTableColumns() throws IOException {
    WireReader in = WireReader.of(source(compressesLogs()));
    in.name();
    in.string("a description of columns", MAX_DESCRIPTION_BYTES);
  }

  /** Writes the start of a packet; the caller writes the frames of its block. */
  void begin(int packet, String table) throws IOException {
    connection.output().putVarUInt(packet);
    BlockFormat.putString(table, connection.output());
  }

  boolean compressed() {
    return framesOut.isPresent();
  }

  private boolean compressesLogs() {
    return revision >= Revision.COMPRESSED_LOGS;
  }

  private Source source(boolean framed) {
    return framed && framesIn.isPresent() ? framesIn.get() : connection.input();
  }

  private Sink sink(boolean framed) {
    return framed && framesOut.isPresent() ? framesOut.get() : connection.output();
  }

  private void endFrame() throws IOException {
    if (framesOut.isPresent()) {
      framesOut.get().flush();
    }
  }

  @Override
  public void close() throws IOException {
    framesIn.ifPresent(FrameSource::close);
    if (framesOut.isPresent()) {
      framesOut.get().close();
    }
  }
}
