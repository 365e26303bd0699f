package io.coppice.calcite;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.calcite.jdbc.CalcitePrepare;
import org.apache.calcite.jdbc.CalciteSchema;
import org.apache.calcite.prepare.CalciteCatalogReader;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlInsert;
import org.apache.calcite.sql.SqlJoin;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;
import org.apache.calcite.sql.SqlOrderBy;
import org.apache.calcite.sql.SqlSelect;
import org.apache.calcite.sql.SqlWith;
import org.apache.calcite.sql.SqlWithItem;
import org.apache.calcite.sql.validate.SqlNameMatcher;
import org.apache.calcite.sql.validate.SqlNameMatchers;
import org.apache.calcite.sql.validate.SqlValidatorUtil;

/**
 * The catalog for one statement whose names need not have the right case. An exact match wins.
 * Otherwise a name stands for the only one that differs from it in case, and fails if there are
 * several. Calcite's own {@code caseSensitive=false} takes the first of several tables.
 */
final class AnyCaseNames extends CalciteCatalogReader {
  private final List<String> defaultSchema;

  /** Names that stand alone in the statement, and are exactly those of columns of its tables. */
  private final Set<String> exact;

  AnyCaseNames(CalcitePrepare.Context context) {
    this(context, new HashSet<>());
  }

  private AnyCaseNames(CalcitePrepare.Context context, Set<String> exact) {
    super(
        context.getRootSchema(),
        new Fields(exact),
        List.of(context.getDefaultSchemaPath(), List.of()),
        context.getTypeFactory(),
        context.config());
    this.defaultSchema = context.getDefaultSchemaPath();
    this.exact = exact;
  }

  private static Optional<String> spelled(String written, Collection<String> names) {
    List<String> found =
        names.stream()
            .filter(names.contains(written) ? written::equals : written::equalsIgnoreCase)
            .distinct()
            .sorted()
            .toList();
    if (found.size() > 1) {
      throw EngineException.of(
          ErrorCode.AMBIGUOUS_IDENTIFIER,
          "the name %s matches several names that differ only in case: %s; spell it"
              + " exactly as one of them",
          written,
          found);
    }
    return found.stream().findAny();
  }

  /** Gives the schemas, tables and aliases of tables in a statement their exact names. */
  @SuppressWarnings("ReferenceEquality")
  void respell(SqlNode statement) {
    List<SqlNode> nodes = nodes(statement).toList();
    Set<String> queries = new HashSet<>();
    List<SqlNode> sources = new ArrayList<>();
    for (SqlNode node : nodes) {
      if (node instanceof SqlWithItem item) {
        queries.add(item.name.getSimple());
      } else if (node instanceof SqlSelect select) {
        sources.add(select.getFrom());
      } else if (node instanceof SqlJoin join) {
        sources.addAll(List.of(join.getLeft(), join.getRight()));
      } else if (node instanceof SqlInsert insert) {
        sources.add(insert.getTargetTable());
      } else if (node.getKind() == SqlKind.EXPLICIT_TABLE) {
        sources.add(((SqlCall) node).operand(0));
      }
    }
    Set<String> qualifiers = new HashSet<>(defaultSchema);
    Set<String> columns = new HashSet<>();
    Set<SqlNode> tables = Collections.newSetFromMap(new IdentityHashMap<>());
    for (SqlNode source : sources) {
      SqlNode table = source;
      if (source instanceof SqlCall call && call.getKind() == SqlKind.AS) {
        qualifiers.add(call.<SqlIdentifier>operand(1).getSimple());
        table = call.operand(0);
      }
      if (table instanceof SqlIdentifier name) {
        tables.add(name);
        name.setNames(tableName(name.names, queries), null);
        qualifiers.addAll(table == source ? name.names : List.of());
        Optional.ofNullable(getTable(name.names))
            .ifPresent(found -> columns.addAll(found.getRowType().getFieldNames()));
      }
    }
    Set<String> aliases = new HashSet<>();
    for (SqlNode node : nodes) {
      if (node instanceof SqlCall call && call.getKind() == SqlKind.AS) {
        call.getOperandList().stream().skip(1).forEach(alias -> aliases.add(alias.toString()));
      }
    }
    respellColumns(
        statement,
        List.of(),
        name ->
            !tables.contains(name)
                && name.isSimple()
                && columns.contains(name.getSimple())
                && !aliases.contains(name.getSimple()));
    for (SqlNode node : nodes) {
      if (node instanceof SqlIdentifier name && !tables.contains(name)) {
        List<String> names = new ArrayList<>(name.names);
        names
            .subList(0, names.size() - 1)
            .replaceAll(part -> spelled(part, qualifiers).orElse(part));
        if (!names.equals(name.names)) {
          name.setNames(names, null);
        } else if (names.size() == 1 && columns.contains(names.get(0))) {
          exact.add(names.get(0));
        }
      }
    }
    for (SqlNode node : nodes) {
      if (node instanceof SqlOrderBy ordered) {
        respellAliases(ordered);
      }
    }
  }

  /**
   * Respells the names that are exactly those of columns, but only of tables which they cannot see.
   *
   * @param scopes the columns of the queries around the node, the innermost first
   */
  private void respellColumns(
      SqlNode node, List<List<String>> scopes, Predicate<SqlIdentifier> taken) {
    if (node instanceof SqlIdentifier name) {
      if (taken.test(name) && scopes.stream().noneMatch(one -> one.contains(name.getSimple()))) {
        scopes.stream()
            .flatMap(scope -> spelled(name.getSimple(), scope).stream())
            .findFirst()
            .ifPresent(column -> name.setNames(List.of(column), null));
      }
    } else if (node instanceof SqlInsert insert) {
      respellColumns(insert.getSource(), scopes, taken);
      columnsOf(insert.getTargetTable())
          .ifPresent(all -> respellColumns(insert.getTargetColumnList(), List.of(all), taken));
    } else if (node instanceof SqlOrderBy ordered) {
      respellColumns(ordered.query, scopes, taken);
      if (ordered.query instanceof SqlSelect select) {
        respellIn(select, ordered.orderList, scopes, taken);
      }
    } else if (node instanceof SqlSelect select) {
      sourceQueries(select.getFrom()).forEach(query -> respellColumns(query, scopes, taken));
      children(node).forEach(child -> respellIn(select, child, scopes, taken));
    } else {
      children(node).forEach(child -> respellColumns(child, scopes, taken));
    }
  }

  /** A query that reads more than tables may see any name, so its names stay as they are. */
  private void respellIn(
      SqlSelect query, SqlNode part, List<List<String>> outer, Predicate<SqlIdentifier> taken) {
    (query.getFrom() == null ? Optional.of(List.<String>of()) : columnsOf(query.getFrom()))
        .map(own -> Stream.concat(Stream.of(own), outer.stream()).toList())
        .ifPresent(scopes -> respellColumns(part, scopes, taken));
  }

  /** The subqueries of a FROM that do not see its other sources. */
  private static Stream<SqlNode> sourceQueries(SqlNode source) {
    if (source instanceof SqlJoin join) {
      return Stream.concat(sourceQueries(join.getLeft()), sourceQueries(join.getRight()));
    } else if (source instanceof SqlCall call && call.getKind() == SqlKind.AS) {
      return sourceQueries(call.operand(0));
    }
    return Stream.ofNullable(source).filter(one -> one.isA(SqlKind.QUERY));
  }

  private Optional<List<String>> columnsOf(SqlNode source) {
    if (source instanceof SqlIdentifier name) {
      return Optional.ofNullable(getTable(name.names))
          .map(table -> table.getRowType().getFieldNames());
    } else if (source instanceof SqlJoin join) {
      return columnsOf(join.getLeft())
          .flatMap(
              left ->
                  columnsOf(join.getRight())
                      .map(right -> Stream.concat(left.stream(), right.stream()).toList()));
    }
    return source instanceof SqlCall call
            && call.getKind() == SqlKind.AS
            && call.operandCount() == 2
        ? columnsOf(call.operand(0))
        : Optional.empty();
  }

  /** ORDER BY would otherwise take the name of a result for that of a table's column. */
  private void respellAliases(SqlOrderBy ordered) {
    SqlNode query = ordered.query instanceof SqlWith with ? with.body : ordered.query;
    if (query instanceof SqlSelect select) {
      List<String> aliases =
          select.getSelectList().stream()
              .map(SqlValidatorUtil::alias)
              .filter(Objects::nonNull)
              .toList();
      for (SqlNode node : nodes(ordered.orderList).toList()) {
        if (node instanceof SqlIdentifier name
            && name.isSimple()
            && !exact.contains(name.getSimple())) {
          spelled(name.getSimple(), aliases)
              .ifPresent(alias -> name.setNames(List.of(alias), null));
        }
      }
    }
  }

  private static Stream<SqlNode> children(SqlNode node) {
    List<SqlNode> children =
        node instanceof SqlCall call
            ? call.getOperandList()
            : node instanceof SqlNodeList list ? list : List.of();
    return children.stream().filter(Objects::nonNull);
  }

  private static Stream<SqlNode> nodes(SqlNode node) {
    return Stream.concat(Stream.of(node), children(node).flatMap(AnyCaseNames::nodes));
  }

  /** A name is looked for among the queries of WITH, in the default schema, and from the root. */
  private List<String> tableName(List<String> written, Set<String> queries) {
    if (getTable(written) != null || (written.size() == 1 && queries.contains(written.get(0)))) {
      return written;
    }
    CalciteSchema current = SqlValidatorUtil.getSchema(rootSchema, defaultSchema, nameMatcher);
    return (written.size() == 1 ? spelled(written.get(0), queries) : Optional.<String>empty())
        .map(List::of)
        .or(() -> Optional.ofNullable(current).flatMap(schema -> below(schema, written)))
        .or(() -> below(rootSchema, written))
        .orElse(written);
  }

  private static Optional<List<String>> below(CalciteSchema schema, List<String> written) {
    if (written.size() == 1) {
      return spelled(written.get(0), schema.getTableNames()).map(List::of);
    }
    return spelled(written.get(0), schema.getSubSchemaMap().keySet())
        .flatMap(
            name ->
                below(schema.getSubSchema(name, true), written.subList(1, written.size()))
                    .map(rest -> Stream.concat(Stream.of(name), rest.stream()).toList()));
  }

  /** Finds fields in any case, and all else exactly. */
  private record Fields(Set<String> exact) implements SqlNameMatcher {
    private static final SqlNameMatcher EXACTLY = SqlNameMatchers.withCaseSensitive(true);

    @Override
    public RelDataTypeField field(RelDataType row, String name) {
      return EXACTLY.field(
          row,
          exact.contains(name) || !row.isStruct()
              ? name
              : spelled(name, row.getFieldNames()).orElse(name));
    }

    @Override
    public int frequency(Iterable<String> names, String name) {
      List<String> all = StreamSupport.stream(names.spliterator(), false).toList();
      return Collections.frequency(all, spelled(name, all).orElse(name));
    }

    @Override
    public boolean isCaseSensitive() {
      return true;
    }

    @Override
    public boolean matches(String one, String other) {
      return EXACTLY.matches(one, other);
    }

    @Override
    public <K extends List<String>, V> V get(
        Map<K, V> map, List<String> prefix, List<String> names) {
      return EXACTLY.get(map, prefix, names);
    }

    @Override
    public String bestString() {
      return EXACTLY.bestString();
    }

    @Override
    public Set<String> createSet() {
      return EXACTLY.createSet();
    }
  }
}
