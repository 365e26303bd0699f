package io.coppice.query;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.engine.Storage;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Template;
import io.coppice.language.statement.Upsert;
import io.coppice.language.type.PlainType;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.standard.StandardStatements;
import io.coppice.query.standard.StandardValues;
import io.coppice.query.upsert.BatchedUpserts;
import io.coppice.query.upsert.ParameterRows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Tries to run a {@link Prepared} statement once for many sets of values. Each parameter that
 * varies becomes a column of {@link ParameterRows}. Used once.
 */
final class JointBatch {
  private final Session session;
  private final Prepared prepared;
  private final Template template;
  private final List<Object[]> sets;

  /** What stands in the statement for each parameter. */
  private final List<Expression> standIns = new ArrayList<>();

  /** By the indexes of their parameters. */
  private final Map<Integer, ParameterColumn> columns = new LinkedHashMap<>();

  JointBatch(Session session, Prepared prepared, Template template, List<Object[]> sets) {
    this.session = session;
    this.prepared = prepared;
    this.template = template;
    this.sets = sets;
  }

  /** As {@link Prepared#executeTogether}. */
  Optional<long[]> run() throws IOException {
    Optional<Upsert> upsert;
    RowBuffer rows;
    try {
      upsert = findColumns() ? statement() : Optional.empty();
      if (upsert.isEmpty()) {
        return Optional.empty();
      }
      rows = rows();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // the statement that has the mistake reports it
    }
    try (VectorSchemaRoot batch = rows.toBatch(session.engine().allocator())) {
      return run(upsert.get(), new ParameterRows(batch));
    }
  }

  private Optional<long[]> run(Upsert upsert, ParameterRows source) throws IOException {
    try {
      session.input(ParameterRows.TABLE, InputTable.of(source));
      session.execute(upsert).close();
      return source.counts();
    } catch (EngineException e) {
      // Its own transaction is rolled back, so the sets before the one that fails can still run.
      if (source.mayRunSinglyAfter(e) && session.transaction().isEmpty()) {
        return Optional.empty();
      }
      throw e;
    } finally {
      session.removeInput(ParameterRows.TABLE);
    }
  }

  private static String name(int parameter) {
    return "? " + (parameter + 1);
  }

  private boolean findColumns() {
    for (int i = 0; i < prepared.parameters().size(); i++) {
      int parameter = i;
      Object first = sets.get(0)[i];
      if (sets.stream().allMatch(set -> Objects.equals(set[parameter], first))) {
        standIns.add(prepared.expression(sets.get(0), i));
        continue;
      }
      Optional<ParameterColumn> column =
          ParameterColumn.of(sets.stream().map(set -> prepared.expression(set, parameter)));
      if (column.isEmpty()) {
        return false;
      }
      columns.put(i, column.get());
      standIns.add(Expression.Identifier.of(name(i)));
    }
    return true;
  }

  private Optional<Upsert> statement() {
    Optional<Upsert> upsert = BatchedUpserts.of(template.bind(standIns::get).statement());
    if (upsert.isEmpty()) {
      return upsert;
    }
    Storage table = session.storageOfAnyCase(upsert.get().table());
    if (!StandardStatements.isPlain(table.create())) {
      return Optional.empty();
    }
    Set<String> ambiguous = StandardValues.ambiguousColumns(session.engine(), table);
    List<ColumnDefinition> clear =
        table.columns().stream().filter(one -> !ambiguous.contains(one.name())).toList();
    return upsert
        .filter(
            one ->
                BatchedUpserts.hidesDigits(one, names(ParameterColumn::widened), table.columns()))
        .map(
            one ->
                BatchedUpserts.withComparedTimes(
                    one, names(column -> column.type().bare() == PlainType.STRING), clear));
  }

  private Set<String> names(Predicate<ParameterColumn> chosen) {
    return columns.keySet().stream()
        .filter(parameter -> chosen.test(columns.get(parameter)))
        .map(JointBatch::name)
        .collect(Collectors.toSet());
  }

  private RowBuffer rows() {
    List<Field> fields = new ArrayList<>();
    fields.add(ArrowMapping.field(ParameterRows.NUMBER, PlainType.INT32));
    columns.forEach((i, column) -> fields.add(ArrowMapping.field(name(i), column.type())));
    RowBuffer rows = new RowBuffer(new Schema(fields), session.zone());
    for (Object[] set : sets) {
      rows.add(rows.rowCount());
      columns.forEach(
          (i, column) ->
              rows.add(
                  // A local time is bound as a text.
                  column.type().bare() == PlainType.STRING
                          && prepared.expression(set, i) instanceof Literal.StringLiteral text
                      ? text.value()
                      : set[i]));
      rows.endRow();
    }
    return rows;
  }
}
