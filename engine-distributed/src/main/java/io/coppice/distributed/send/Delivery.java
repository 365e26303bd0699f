package io.coppice.distributed.send;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.link.ShardConnector;
import io.coppice.distributed.link.ShardTable;
import io.coppice.distributed.spool.SpoolFile;
import io.coppice.distributed.spool.SpoolReader;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Sends files to one of the replicas of a route. The next replica is tried at once only if the last
 * one cannot have stored anything. Confined to one thread at a time, except for {@link #abort}.
 */
public final class Delivery {
  private final ShardConnector connector;
  private final Route route;
  private final BufferAllocator allocator;
  private volatile Optional<ShardConnection> open = Optional.empty();
  private volatile boolean aborted;

  /** A delivery that takes memory from {@code allocator} to decode and convert blocks. */
  public Delivery(ShardConnector connector, Route route, BufferAllocator allocator) {
    this.connector = connector;
    this.route = route;
    this.allocator = allocator;
  }

  /**
   * Sends one file, and returns when a replica has acknowledged it.
   *
   * @param overrides settings that replace the stored ones
   * @throws EngineException naming the replica
   */
  public void send(SpoolReader reader, SpoolFile file, Map<String, String> overrides)
      throws IOException {
    send(reader, new Batch(file), overrides, () -> true);
  }

  /**
   * Sends a batch as one INSERT.
   *
   * @param prepared asked when a replica is about to get rows
   * @return false if the batch was not sent, because its files must go one by one
   */
  boolean send(
      SpoolReader reader, Batch batch, Map<String, String> overrides, BooleanSupplier prepared)
      throws IOException {
    List<EngineException> failures = new ArrayList<>();
    for (Replica replica : route.candidates()) {
      requireNotAborted();
      boolean writing = false;
      boolean coppice = false;
      try (ShardConnection connection = connector.connect(replica)) {
        open = Optional.of(connection);
        requireNotAborted();
        coppice = connection.coppice();
        if (!batch.fitsOneInsert(coppice) || !prepared.getAsBoolean()) {
          return false;
        }
        List<ShardConnection.Column> wanted = connection.begin(batch.request(coppice, overrides));
        writing = true;
        if (!coppice) {
          route.claims().take(batch.firstClaims());
        }
        write(reader, batch, wanted, connection);
        connection.finish();
        return true;
      } catch (EngineException e) {
        EngineException named = e.within(replica.local() ? "local replica" : replica.address());
        if (!writing || e.code().retry() != ErrorCode.Retry.NEVER) {
          route.failed(replica);
        }
        if (writing && e.code() != ErrorCode.TABLE_IS_READ_ONLY) {
          boolean doubtful = SendErrors.leavesNoRows(e) && (!coppice || SendErrors.ofOtherTable(e));
          throw doubtful && !tellsOfStoredRows(replica, batch)
              ? SendErrors.afterStoring(named)
              : named;
        }
        failures.add(named);
      } finally {
        open = Optional.empty();
      }
    }
    throw combined(failures);
  }

  /**
   * What {@link ShardConnection#definitions} gives on the first replica that answers; empty if none
   * does.
   */
  Optional<String> definitions(TableName table) {
    for (Replica replica : route.candidates()) {
      requireNotAborted();
      Optional<String> answer = ask(replica, connection -> connection.definitions(table));
      if (answer.isPresent()) {
        return answer;
      }
      Cancellation.current().check();
    }
    return Optional.empty();
  }

  /**
   * The table on each replica that answers and has it.
   *
   * @param complete whether those are all replicas
   * @param answered whether any replica has answered
   */
  record Described(List<ShardTable> tables, boolean complete, boolean answered) {
    /** The replicas' {@link ShardTable#removals} as a text, which is empty if one does not tell. */
    String removals() {
      OptionalLong sum = ShardTable.sum(tables.stream().map(ShardTable::removals).toList());
      return sum.isPresent() ? Long.toHexString(sum.getAsLong()) : "";
    }
  }

  Described describe(TableName table) {
    List<Replica> replicas = route.candidates();
    List<Optional<ShardTable>> answers =
        replicas.stream()
            .flatMap(replica -> ask(replica, connection -> connection.describe(table)).stream())
            .toList();
    List<ShardTable> tables = answers.stream().flatMap(Optional::stream).toList();
    return new Described(tables, tables.size() == replicas.size(), !answers.isEmpty());
  }

  /** The UUID of a file's table, an underscore and its removals; empty if no replica answers. */
  Optional<String> identityOfTable(SpoolFile file) {
    Optional<Described> described = tableOf(file).map(this::describe);
    return described.isEmpty()
        ? Optional.of("")
        : described.get().tables().stream()
            .findFirst()
            .map(
                first ->
                    first.identity().isEmpty()
                        ? ""
                        : first.identity() + "_" + described.get().removals())
            .or(() -> Optional.of("").filter(any -> described.get().answered()));
  }

  /** False if the replica does not answer. */
  private boolean tellsOfStoredRows(Replica replica, Batch batch) {
    // No failure may replace the shard's refusal, because the rows would be sent again.
    return ask(
            replica,
            connection ->
                tableOf(batch.files().get(0)).filter(connection::tellsOfStoredRows).isPresent())
        .orElse(false);
  }

  /** The shard's table that a file is for. */
  static Optional<TableName> tableOf(SpoolFile file) {
    try {
      return Parser.statement(file.header().query()) instanceof Insert insert
          ? insert.table()
          : Optional.empty();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // ClickHouse may have written what only it understands
    }
  }

  private <T> Optional<T> ask(Replica replica, Function<ShardConnection, T> question) {
    try (ShardConnection connection = connector.connect(replica)) {
      open = Optional.of(connection);
      requireNotAborted();
      return Optional.of(question.apply(connection));
    } catch (EngineException e) {
      return Optional.empty();
    } finally {
      open = Optional.empty();
    }
  }

  private void write(
      SpoolReader reader,
      Batch batch,
      List<ShardConnection.Column> wanted,
      ShardConnection connection)
      throws IOException {
    Conversion conversion = new Conversion(wanted, batch.settings(), allocator);
    for (SpoolFile file : batch.files()) {
      if (connection.acceptsFrames(file.header().revision())
          && file.header().columns().equals(Optional.of(wanted))) {
        connection.write(sink -> reader.frames(file, sink));
      } else {
        reader.blocks(file, block -> conversion.pass(block, connection::write));
      }
    }
  }

  private static EngineException combined(List<EngineException> failures) {
    if (failures.size() == 1) {
      return failures.get(0);
    }
    return new EngineException(
        failures.stream()
            .filter(failure -> !SendErrors.ofTransport(failure))
            .map(EngineException::code)
            .findFirst()
            .orElse(ErrorCode.ALL_CONNECTION_TRIES_FAILED),
        failures.stream()
            .map(EngineException::getMessage)
            .collect(Collectors.joining("; ", "all replicas failed: ", "")));
  }

  private void requireNotAborted() {
    if (aborted) {
      throw new EngineException(
          ErrorCode.ABORTED,
          "sending rows to the shard was aborted, because the insert has ended or the"
              + " Distributed table is being closed; the shard may have stored some of them, so"
              + " check before you repeat the insert");
    }
  }

  /** Makes the running send and all later ones fail. Any thread may call it. */
  public void abort() {
    aborted = true;
    open.ifPresent(ShardConnection::abort);
  }
}
