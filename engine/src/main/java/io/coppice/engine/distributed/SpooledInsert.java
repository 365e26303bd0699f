package io.coppice.engine.distributed;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.insert.DistributedInsert;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.send.RemoteSettings;
import io.coppice.distributed.send.SendErrors;
import io.coppice.engine.InsertResult;
import io.coppice.engine.StorageInsert;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.TableName;
import io.coppice.parts.sent.SplitClaim;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.arrow.vector.VectorSchemaRoot;

/** An insert into a Distributed table. It begins with its first batch, when all options are set. */
final class SpooledInsert implements StorageInsert {
  private final TableName table;
  private final Function<InsertOptions, DistributedInsert> begin;
  private final Supplier<Optional<String>> gone;
  private InsertOptions options;
  private boolean keepsDefaults;
  private Optional<Set<String>> unordered = Optional.empty();
  private List<String> columns = List.of();
  private Optional<DistributedInsert> begun = Optional.empty();

  /**
   * @param gone says what became of the table, if it was dropped or detached
   */
  SpooledInsert(
      TableName table,
      Supplier<Optional<String>> gone,
      InsertOptions options,
      Function<InsertOptions, DistributedInsert> begin) {
    this.table = table;
    this.gone = gone;
    this.options = options;
    this.begin = begin;
  }

  private DistributedInsert insert() {
    if (begun.isEmpty()) {
      begun = Optional.of(begin.apply(options));
      begun.get().ofColumns(columns);
      unordered.ifPresent(begun.get()::inAnyOrder);
      if (keepsDefaults) {
        begun.get().keepDefaults();
      }
    }
    return begun.get();
  }

  /** Names the columns that a retry may send with other values. */
  void vary(Set<String> names) {
    options = options.withVarying(names);
  }

  @Override
  public void inAnyOrder(Set<String> computed) {
    unordered = Optional.of(computed);
  }

  /** Adds claims, after the last batch. */
  void claim(List<SplitClaim> claims) {
    begun.ifPresent(insert -> insert.claim(claims));
  }

  void withIdentity(String token) {
    options = options.withIdentity(token);
  }

  /** Sends the defaults that the batches have, because views have seen them. */
  void keepDefaults() {
    keepsDefaults = true;
  }

  private EngineException failed(Exception cause) {
    Optional<String> why = gone.get();
    for (Throwable one = cause; one != null && why.isPresent(); one = one.getCause()) {
      if (one instanceof NoSuchFileException) { // its directory has gone with it
        return new EngineException(
            ErrorCode.UNKNOWN_TABLE,
            "table %s %s during the insert".formatted(table.text(), why.get()),
            cause);
      }
    }
    return SendErrors.typed(cause).within("insert into " + table.text());
  }

  @Override
  public void add(VectorSchemaRoot batch) {
    add(batch, true);
  }

  @Override
  public void add(VectorSchemaRoot batch, boolean ends) {
    try {
      insert().add(batch, ends);
    } catch (IOException | EngineException e) {
      throw failed(e);
    }
  }

  @Override
  public StorageInsert ofColumns(List<String> given) {
    columns = List.copyOf(given);
    return this;
  }

  @Override
  public StorageInsert withToken(String text) {
    options = options.with(RemoteSettings.TOKEN, new Literal.StringLiteral(text));
    return this;
  }

  @Override
  public StorageInsert withoutDeduplication() {
    options = options.with(RemoteSettings.DEDUPLICATE, Literal.IntegerLiteral.of(0));
    return this;
  }

  @Override
  public InsertResult finish() {
    try {
      DistributedInsert.Result result = insert().finish();
      return new InsertResult(result.rows(), List.of(), result.sizeBytes(), 0, 0);
    } catch (IOException | EngineException e) {
      throw failed(e);
    }
  }

  @Override
  public void close() {
    begun.ifPresent(DistributedInsert::close);
  }
}
