package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.HostResult;
import io.coppice.distributed.ddl.HostStatus;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.text.ByteText;
import io.coppice.protocol.ServerException;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt2Vector;
import org.apache.arrow.vector.UInt8Vector;
import org.apache.arrow.vector.VarCharVector;

/** The values of {@code distributed_ddl_output_mode}: what an ON CLUSTER statement returns. */
enum DdlOutput {
  THROW,
  NONE,
  NULL_STATUS_ON_TIMEOUT,
  NEVER_THROW,
  THROW_ONLY_ACTIVE,
  NONE_ONLY_ACTIVE,
  NULL_STATUS_ON_TIMEOUT_ONLY_ACTIVE;

  private static final int MAX_NAMED_HOSTS = 50;

  /** Stands for a wait without limit. */
  static final Duration FOR_EVER = Duration.ofDays(36_500);

  /** How long the initiator waits: {@code distributed_ddl_task_timeout}. */
  static Duration timeout(Map<String, Literal> settings) {
    long seconds = ClusterKeys.DISTRIBUTED_DDL_TASK_TIMEOUT.in(settings);
    return seconds < 0 || seconds > FOR_EVER.toSeconds() ? FOR_EVER : Duration.ofSeconds(seconds);
  }

  static DdlOutput of(Map<String, Literal> settings) {
    return valueOf(ClusterKeys.DISTRIBUTED_DDL_OUTPUT_MODE.in(settings).toUpperCase(Locale.ROOT));
  }

  /** Whether the initiator stops waiting when only inactive hosts remain. */
  boolean onlyActive() {
    return name().endsWith("_ONLY_ACTIVE");
  }

  private boolean allowsTimeout() {
    return this == NEVER_THROW || name().startsWith("NULL_STATUS");
  }

  /** Throws the first host's error, or TIMEOUT_EXCEEDED, if this mode does. */
  void check(String entry, List<HostResult> results, Duration timeout) {
    check(entry, results, timeout, "SYSTEM WAIT DDL '" + entry + "' waits again");
  }

  /** Checks the results, and names another way to wait again in the error. */
  void check(String entry, List<HostResult> results, Duration timeout, String again) {
    for (HostResult result : results) {
      HostStatus status = result.status().orElse(new HostStatus(0, ""));
      if (status.code() != 0 && this != NEVER_THROW) {
        throw new ServerException(
            status.code(),
            "There was an error on [%s]: %s; the hosts of %s: %s"
                .formatted(result.host(), status.message(), entry, states(results)));
      }
    }
    long unfinished =
        results.stream()
            .filter(result -> result.status().isEmpty() && !(onlyActive() && result.inactive()))
            .count();
    if (unfinished > 0 && !allowsTimeout()) {
      throw EngineException.of(
          ErrorCode.TIMEOUT_EXCEEDED,
          "%s is not finished on %d of %d hosts after distributed_ddl_task_timeout = %d s: %s. Nothing is cancelled, and they run it in the background; %s",
          entry,
          unfinished,
          results.size(),
          timeout.toSeconds(),
          states(results),
          again);
    }
  }

  /** Each host with its state; in a large cluster, those that are not done come first. */
  private static String states(List<HostResult> results) {
    return results.stream()
            .sorted(
                Comparator.comparing(
                    result -> result.status().filter(status -> status.code() == 0).isPresent()))
            .limit(MAX_NAMED_HOSTS)
            .map(result -> result.host() + " " + result.state())
            .collect(Collectors.joining(", "))
        + (results.size() > MAX_NAMED_HOSTS ? ", …" : "");
  }

  /** A row for each host; status and error are NULL for one that has not finished. */
  Optional<Rows> rows(
      List<HostResult> results, Function<HostStatus, String> text, BufferAllocator allocator) {
    if (name().startsWith("NONE")) {
      return Optional.empty();
    }
    String orNull = this == THROW ? "%s" : "Nullable(%s)";
    List<OutputColumn> columns =
        List.of(
            column("host", "String"),
            column("port", "UInt16"),
            column("status", orNull.formatted("Int64")),
            column("error", orNull.formatted("String")),
            column("num_hosts_remaining", "UInt64"),
            column("num_hosts_active", "UInt64"));
    List<FieldVector> vectors = Batches.vectors(columns, allocator);
    for (int row = 0; row < results.size(); row++) {
      HostResult result = results.get(row);
      ((VarCharVector) vectors.get(0)).setSafe(row, ByteText.bytes(result.host().name()));
      ((UInt2Vector) vectors.get(1)).setSafe(row, result.host().port());
      if (result.status().isPresent()) {
        ((BigIntVector) vectors.get(2)).setSafe(row, result.status().get().code());
        ((VarCharVector) vectors.get(3))
            .setSafe(row, ByteText.bytes(text.apply(result.status().get())));
      } else {
        vectors.get(2).setNull(row);
        vectors.get(3).setNull(row);
      }
      ((UInt8Vector) vectors.get(4)).setSafe(row, result.remaining());
      ((UInt8Vector) vectors.get(5)).setSafe(row, result.running());
    }
    vectors.forEach(vector -> vector.setValueCount(results.size()));
    return Optional.of(new FixedRows(columns, vectors, results.size()));
  }

  /** A row for each replica of a Replicated database. */
  Optional<Rows> rowsOfReplicas(List<HostResult> results, BufferAllocator allocator) {
    if (name().startsWith("NONE")) {
      return Optional.empty();
    }
    List<OutputColumn> columns =
        List.of(
            column("shard", "String"),
            column("replica", "String"),
            column("status", "String"),
            column("num_hosts_remaining", "UInt64"),
            column("num_hosts_active", "UInt64"));
    List<FieldVector> vectors = Batches.vectors(columns, allocator);
    for (int row = 0; row < results.size(); row++) {
      HostResult result = results.get(row);
      String name = result.host().name();
      List<String> texts =
          List.of(
              name.substring(0, Math.max(0, name.indexOf('|'))),
              name.substring(name.indexOf('|') + 1),
              result
                  .status()
                  .map(status -> status.code() == 0 ? "OK" : "FAILED")
                  .orElse(result.inactive() ? "UNFINISHED" : "IN_PROGRESS"));
      for (int column = 0; column < texts.size(); column++) {
        ((VarCharVector) vectors.get(column)).setSafe(row, ByteText.bytes(texts.get(column)));
      }
      ((UInt8Vector) vectors.get(3)).setSafe(row, result.remaining());
      ((UInt8Vector) vectors.get(4)).setSafe(row, result.running());
    }
    vectors.forEach(vector -> vector.setValueCount(results.size()));
    return Optional.of(new FixedRows(columns, vectors, results.size()));
  }

  private static OutputColumn column(String name, String type) {
    return new OutputColumn(name, Parser.type(type));
  }
}
