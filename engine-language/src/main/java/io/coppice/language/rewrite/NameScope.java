package io.coppice.language.rewrite;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The names that are bound at one place of a query: by WITH, aliases, lambdas and the columns of
 * FROM. Columns are looked up only when a question needs them. Confined to one thread.
 */
public final class NameScope {
  /** Knows the columns of tables and table functions. */
  public interface Tables {
    /** The columns of a source, or empty if they are not known here. */
    Optional<Set<String>> columns(Select.Source source);
  }

  private final Tables tables;

  /** Null for the outermost scope. */
  private final NameScope outer;

  private final Map<String, Select.With.Table> queries = new LinkedHashMap<>();
  private final Map<String, Expression> values = new HashMap<>();
  private final Set<String> aliases = new HashSet<>();
  private final Set<String> variables = new HashSet<>();
  private final List<Select.Source> sources = new ArrayList<>();
  private Map<String, Literal> settings = Map.of();

  /** The alias whose expression this is. It does not mean itself there. */
  private Optional<String> defining = Optional.empty();

  /** The columns of each source. Null until they are needed. */
  private List<Optional<Set<String>>> columns;

  /** The results of {@link #namesRead}, which all scopes of a statement share. */
  private final Map<Select.With.Table, Set<String>> read;

  private NameScope(Tables tables, NameScope outer, Map<Select.With.Table, Set<String>> read) {
    this.tables = tables;
    this.outer = outer;
    this.read = read;
  }

  /** A scope in which nothing is bound. */
  public static NameScope of(Tables tables) {
    return new NameScope(tables, null, new IdentityHashMap<>());
  }

  /** The scope of a lambda's body. */
  public NameScope withVariables(Collection<String> names) {
    NameScope inner = new NameScope(tables, this, read);
    inner.variables.addAll(names);
    return inner;
  }

  /** The scope of expressions over the rows of some sources. */
  public NameScope over(List<Select.Source> from, List<Expression> expressions) {
    NameScope inner = new NameScope(tables, this, read);
    inner.sources.addAll(from);
    expressions.forEach(inner::collectAliases);
    return inner;
  }

  private void collectAliases(Expression expression) {
    if (expression instanceof Expression.Aliased aliased) {
      aliases.add(aliased.alias());
    }
    expression.children().forEach(this::collectAliases);
  }

  /** The scope behind a WITH, in a SELECT with a SETTINGS clause. */
  NameScope with(List<Select.With> elements, Map<String, Literal> clause) {
    NameScope inner = new NameScope(tables, this, read);
    inner.settings = clause;
    for (Select.With element : elements) {
      if (element instanceof Select.With.Table table) {
        inner.queries.put(table.name(), table);
      } else if (element instanceof Select.With.Value value) {
        inner.values.put(value.name(), value.expression());
      }
    }
    return inner;
  }

  /**
   * The scope of the query of one of this scope's WITH elements. It sees neither itself nor the
   * later elements that read it.
   */
  NameScope without(Select.With.Table element) {
    NameScope others = new NameScope(tables, outer, read);
    others.settings = settings;
    others.values.putAll(values);
    others.queries.putAll(queries);
    Set<String> readers = new HashSet<>();
    for (Select.With.Table query : queries.values()) {
      if (query.name().equals(element.name())
          || !readers.isEmpty() && !Collections.disjoint(readers, namesRead(query))) {
        readers.add(query.name());
      }
    }
    others.queries.keySet().removeAll(readers);
    return others;
  }

  /** The tables without a database that a query of WITH names. */
  private Set<String> namesRead(Select.With.Table query) {
    Set<String> names = read.get(query);
    if (names == null) {
      UnqualifiedTables found = new UnqualifiedTables();
      found.query(query.body(), new NameScope(source -> Optional.empty(), null, read));
      names = found.names;
      read.put(query, names);
    }
    return names;
  }

  private static final class UnqualifiedTables extends TableRewriter {
    private final Set<String> names = new HashSet<>();

    @Override
    protected Select.Source table(Select.Source.Table table, NameScope scope) {
      add(table.name());
      return table;
    }

    @Override
    protected Optional<Expression> set(TableName name, NameScope scope) {
      add(name);
      return Optional.empty();
    }

    private void add(TableName name) {
      if (name.database().isEmpty()) {
        names.add(name.table());
      }
    }
  }

  /** The scope of the expression of an alias. */
  NameScope defining(String alias) {
    NameScope inner = new NameScope(tables, this, read);
    inner.defining = Optional.of(alias);
    return inner;
  }

  /** Whether a WITH gives this name to a query. */
  public boolean namesQuery(TableName name) {
    return owner(name).isPresent();
  }

  private Optional<NameScope> owner(TableName name) {
    NameScope scope = name.database().isEmpty() ? this : null;
    while (scope != null && !scope.queries.containsKey(name.table())) {
      scope = scope.outer;
    }
    return Optional.ofNullable(scope);
  }

  /** The expression that a WITH gives this name to. */
  public Optional<Expression> value(String name) {
    return Optional.ofNullable(values.get(name))
        .or(() -> outer == null ? Optional.empty() : outer.value(name));
  }

  /** The SETTINGS clauses of the queries around this place. The innermost wins. */
  public Map<String, Literal> settings() {
    Map<String, Literal> all = outer == null ? new LinkedHashMap<>() : outer.settings();
    all.putAll(settings);
    return all;
  }

  /** Whether a name is known to mean a column, an alias, a value of WITH or a lambda's variable. */
  public boolean binds(Identifier name) {
    String first = name.parts().get(0);
    boolean defined = false;
    for (NameScope scope = this; scope != null; scope = scope.outer) {
      if (scope.variables.contains(first)
          || !defined && (scope.aliases.contains(first) || scope.values.containsKey(first))
          || scope.hasColumn(name)) {
        return true;
      }
      defined |= scope.defining.equals(Optional.of(first));
    }
    return false;
  }

  /** Whether the columns of all sources are known, so that {@link #binds} misses none. */
  public boolean isComplete() {
    return columns().stream().allMatch(Optional::isPresent)
        && (outer == null || outer.isComplete());
  }

  private boolean hasColumn(Identifier name) {
    List<String> parts = name.parts();
    for (int i = 0; i < sources.size(); i++) {
      Set<String> known = columns().get(i).orElse(Set.of());
      Select.Source source = sources.get(i);
      Optional<String> qualifier =
          source instanceof Select.Source.Table table
              ? source.alias().or(() -> Optional.of(table.name().table()))
              : source.alias();
      if (hasColumn(known, parts)
          || parts.size() > 1
              && qualifier.equals(Optional.of(parts.get(0)))
              && hasColumn(known, parts.subList(1, parts.size()))) {
        return true;
      }
    }
    return false;
  }

  /** A name may also be that of a subcolumn, or of a whole Nested structure. */
  private static boolean hasColumn(Set<String> columns, List<String> parts) {
    String name = String.join(".", parts) + ".";
    return columns.stream()
        .anyMatch(column -> name.startsWith(column + ".") || column.startsWith(name));
  }

  private List<Optional<Set<String>>> columns() {
    if (columns == null) {
      columns = sources.stream().map(this::columns).toList();
    }
    return columns;
  }

  private Optional<Set<String>> columns(Select.Source source) {
    if (source instanceof Select.Source.Subquery subquery) {
      return outputs(subquery.body(), subquery.columns());
    }
    if (source instanceof Select.Source.Table table && namesQuery(table.name())) {
      NameScope owner = owner(table.name()).orElseThrow();
      Select.With.Table query = owner.queries.get(table.name().table());
      return owner.without(query).outputs(query.body(), query.columns());
    }
    return tables.columns(source);
  }

  private Optional<Set<String>> outputs(Query.Body body, List<String> renamed) {
    if (!renamed.isEmpty()) {
      return Optional.of(Set.copyOf(renamed));
    }
    if (body instanceof Query.Union union) {
      return outputs(union.operands().get(0), renamed);
    }
    Select select = (Select) body;
    Set<String> names = new HashSet<>();
    for (Expression item : select.items()) {
      if (item instanceof Expression.Aliased aliased) {
        names.add(aliased.alias());
      } else if (item.bare() instanceof Identifier column) {
        names.add(column.name());
        names.add(column.parts().get(column.parts().size() - 1));
      } else if (item instanceof Expression.Asterisk || item instanceof Expression.Columns) {
        NameScope from = with(select.with(), Map.of());
        for (Select.Source source : select.sources()) {
          Optional<Set<String>> all = from.columns(source);
          if (all.isEmpty()) {
            return all;
          }
          all.get().stream()
              .filter(one -> !(item instanceof Expression.Columns c && c.except().contains(one)))
              .forEach(names::add);
        }
      }
    }
    return Optional.of(names);
  }

  /** The scope of the clauses of a SELECT, whose WITH this scope knows. */
  NameScope inside(Select select) {
    List<Expression> all = new ArrayList<>(select.items());
    select.prewhere().ifPresent(all::add);
    select.where().ifPresent(all::add);
    all.addAll(select.groupBy());
    select.having().ifPresent(all::add);
    select.qualify().ifPresent(all::add);
    select.orderBy().forEach(element -> all.add(element.expression()));
    for (Join join : select.joins()) {
      if (join instanceof Join.Table table) {
        table.on().ifPresent(all::add);
      } else {
        all.addAll(((Join.Arrays) join).arrays());
      }
    }
    return over(select.sources(), all);
  }
}
