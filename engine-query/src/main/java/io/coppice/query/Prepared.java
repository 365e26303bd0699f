package io.coppice.query;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Dialect;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.Script;
import io.coppice.language.parse.Template;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.standard.StandardValues;
import io.coppice.query.statement.ParsedQueries;
import java.io.IOException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A statement with parameters, {@code ?} or {@code {name:Type}}, parsed once by {@link
 * Session#prepare}. Values are bound as constants and never become part of its text.
 *
 * <pre>{@code
 * Prepared late = session.prepare("SELECT count() FROM f WHERE origin = ? AND delay > ?");
 * try (QueryResult result = late.execute("SFO", 60)) { … }
 * }</pre>
 *
 * <p>Confined to the thread of its session. It needs no closing.
 */
public final class Prepared {
  private final Session session;
  private final Dialect dialect;
  private final Template template;
  private final List<List<Template.Cell>> rows;

  Prepared(Session session, String sql) {
    this.session = session;
    dialect = session.dialect();
    template =
        dialect == Dialect.STANDARD ? new Template(sql, dialect) : ParsedQueries.template(sql);
    rows = template.rows();
  }

  /** The parameters in the order of their first appearance. */
  public List<Template.Parameter> parameters() {
    return template.parameters();
  }

  /** Whether this is an INSERT … VALUES with parameters, for which there are {@link #batch}es. */
  public boolean insertsValues() {
    return !rows.isEmpty();
  }

  /** Runs the statement with a value for each parameter. The caller closes the result. */
  public QueryResult execute(Object... values) throws IOException {
    return session.attempt(() -> run(values));
  }

  private QueryResult run(Object[] values) throws IOException {
    requireCount(values);
    if (!insertsValues()) {
      Script.Item bound = template.bind(index -> expression(values, index));
      return session.executeBound(
          !isStandard() && AssignedParameters.occurIn(bound.statement())
              ? bindAssigned(values)
              : bound);
    }
    InsertBatch batch = batch(values);
    batch.add(values);
    return batch.execute();
  }

  /**
   * Runs an upsert, or an UPDATE or DELETE by key, as one statement for several sets of values.
   *
   * @return the count of each set; empty if nothing has changed, and they are to run one by one
   */
  @Internal
  public Optional<long[]> executeTogether(List<Object[]> sets) throws IOException {
    if (!isStandard()
        || dialect != session.dialect()
        || insertsValues()
        || sets.size() < 2
        || parameters().stream().anyMatch(Template.Parameter::identifier)) {
      return Optional.empty();
    }
    return session.attempt(() -> new JointBatch(session, this, template, sets).run());
  }

  /** The columns that a query would give for some values; empty for another statement. */
  @Internal
  public Optional<List<ResultColumn>> describe(Object... values) throws IOException {
    requireCount(values);
    if (insertsValues()
        || !(template.bind(index -> expression(values, index)).statement()
            instanceof Query query)) {
      return Optional.empty();
    }
    List<ResultColumn> columns = new ArrayList<>();
    Select.Source source = new Select.Source.Subquery(query.body(), Optional.empty());
    try (QueryResult result =
            session.execute(new DescribeTable(source, query.settings(), Optional.empty()));
        RowCursor row = result.rows()) {
      while (row.next()) {
        columns.add(new ResultColumn(row.getString(0), Parser.type(row.getString(1))));
      }
    }
    return Optional.of(columns);
  }

  /** Binds the statement so that a {@code ?} which is assigned to a column takes its type. */
  private Script.Item bindAssigned(Object[] values) {
    Map<Expression, Integer> markers = new IdentityHashMap<>();
    Script.Item marked =
        template.bind(
            index -> {
              if (parameters().get(index).name().isPresent()) {
                return expression(values, index);
              }
              Expression marker = Expression.Identifier.of("parameter");
              markers.put(marker, index);
              return marker;
            });
    Map<Integer, DataType> types = AssignedParameters.types(marked.statement(), markers, session);
    return template.bind(
        index ->
            expression(
                values,
                index,
                Optional.ofNullable(types.get(index)).or(parameters().get(index)::type)));
  }

  /** Runs the statement with values by name. Values that it does not name are ignored. */
  public QueryResult executeNamed(Map<String, ?> values) throws IOException {
    Object[] ordered = new Object[parameters().size()];
    for (int i = 0; i < ordered.length; i++) {
      Optional<String> name = parameters().get(i).name().filter(values::containsKey);
      if (name.isEmpty()) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_QUERY_PARAMETER,
            "%s has no value in the map of named parameters; add it, or pass the values by position",
            described(i));
      }
      ordered[i] = values.get(name.get());
    }
    return execute(ordered);
  }

  /**
   * An empty batch for the table's present columns.
   *
   * @throws EngineException BAD_ARGUMENTS unless the statement {@link #insertsValues} and names its
   *     table and columns without parameters
   */
  public InsertBatch batch() {
    if (!insertsValues() || parameters().stream().anyMatch(Template.Parameter::identifier)) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "only INSERT … VALUES can run as a batch, and its parameters must stand for"
              + " values, not for names; execute other statements one at a time");
    }
    return batch(null);
  }

  /** A batch for the statement whose head has these values; null if it may have no parameter. */
  private InsertBatch batch(Object[] values) {
    Script.Item head =
        template.bind(
            index -> {
              if (values == null) {
                throw EngineException.of(
                    ErrorCode.BAD_QUERY_PARAMETER,
                    "in a batch, %s must be inside VALUES; write other values into the statement's text",
                    described(index));
              }
              return expression(values, index);
            });
    try {
      return new InsertBatch(session, this, (Insert) head.statement(), rows);
    } catch (EngineException e) {
      // Only a run may begin a transaction, because a pool rolls back only after one.
      if (values != null || session.transaction().isPresent()) {
        session.noteFailure(head.statement(), e);
      }
      throw e;
    }
  }

  boolean isStandard() {
    return dialect == Dialect.STANDARD;
  }

  void requireCount(Object[] values) {
    if (dialect != session.dialect()) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "standard_sql has changed since the statement was prepared; prepare it again");
    }
    if (values.length != parameters().size()) {
      throw EngineException.of(
          values.length < parameters().size()
              ? ErrorCode.UNKNOWN_QUERY_PARAMETER
              : ErrorCode.BAD_QUERY_PARAMETER,
          "the statement has %d parameters, but %d values were given",
          parameters().size(),
          values.length);
    }
  }

  Expression expression(Object[] values, int index) {
    return expression(values, index, parameters().get(index).type());
  }

  private Expression expression(Object[] values, int index, Optional<DataType> type) {
    Template.Parameter parameter = parameters().get(index);
    Object value = values[index];
    try {
      if (parameter.identifier() && !(value instanceof String name && !name.isEmpty())) {
        throw new EngineException(
            ErrorCode.BAD_QUERY_PARAMETER,
            "the value of an Identifier parameter must be a non-empty String");
      }
      if (type.isPresent()) {
        return BoundValues.typed(value, type.get(), session.zone());
      }
      Optional<Expression> standard =
          isStandard() ? StandardValues.compared(value) : Optional.empty();
      return standard.orElseGet(() -> BoundValues.untyped(value, template.use(index)));
    } catch (EngineException e) {
      throw e.within(described(index));
    }
  }

  private String described(int index) {
    return "parameter " + parameters().get(index).name().orElse(Integer.toString(index + 1));
  }
}
