package io.coppice.distributed.link;

import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A connection that carries one INSERT: {@link #begin}, any number of blocks, {@link #finish}.
 *
 * <p>An error of the replica is an {@link io.coppice.base.error.EngineException} with its code. A
 * failure of the transport has the code NETWORK_ERROR or SOCKET_TIMEOUT; the replica may then have
 * taken the rows or not. Confined to one thread, except for {@link #abort}.
 */
public interface ShardConnection extends AutoCloseable {
  /**
   * An INSERT without its rows.
   *
   * @param query such as {@code INSERT INTO db.t (a, b) VALUES}
   * @param user who began the insert into the Distributed table
   * @param depth how many Distributed tables the rows have passed
   */
  record Request(String query, Map<String, String> settings, String user, long depth) {}

  /** A column, with its type in ClickHouse's spelling. */
  record Column(String name, String type) {}

  /** Takes the compressed frames of one block. */
  @FunctionalInterface
  interface FrameSink {
    /** Takes the next frame, which is valid during the call. */
    void accept(ByteBuffer frame) throws IOException;
  }

  /** Produces the compressed frames of one block. */
  @FunctionalInterface
  interface Frames {
    void writeTo(FrameSink sink) throws IOException;
  }

  /** Whether the replica is Coppice, which deduplicates each block by {@link BlockIds}. */
  boolean coppice();

  /**
   * A text that changes with the definitions of a table on the replica, of the replica's
   * materialized views, and of the tables that rows are passed on to. It is asked in place of an
   * INSERT. It is empty if the connection cannot tell.
   */
  default String definitions(TableName table) {
    return "";
  }

  /** Describes a table in place of an INSERT; empty if the replica has none of that name. */
  default Optional<ShardTable> describe(TableName table) {
    return Optional.of(ShardTable.UNKNOWN);
  }

  /**
   * Whether a refusal of rows for a table says so if other tables have stored them. It is asked in
   * place of an INSERT.
   */
  default boolean tellsOfStoredRows(TableName table) {
    return true;
  }

  /** Starts the INSERT, and returns the columns that its blocks must have. */
  List<Column> begin(Request request);

  /** Whether blocks that were encoded for a protocol revision can be passed on as they are. */
  default boolean acceptsFrames(long revision) {
    return false;
  }

  /**
   * Sends one block in compressed frames; only if {@link #acceptsFrames}.
   *
   * @throws IOException of {@code frames}
   */
  default void write(Frames frames) throws IOException {
    throw new IllegalStateException("this connection takes only decoded blocks");
  }

  /** Sends one block, which is borrowed for the call. */
  void write(VectorSchemaRoot block);

  /** Ends the INSERT, and returns when the replica has acknowledged all rows. */
  void finish();

  /** Makes a call that waits for the network fail. Any thread may call it. */
  default void abort() {}

  /** Abandons an INSERT that is not finished. */
  @Override
  void close();
}
