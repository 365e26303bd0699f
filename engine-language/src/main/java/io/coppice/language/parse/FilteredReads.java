package io.coppice.language.parse;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Checks that a view's {@code additional_table_filters} apply to the same reads after a rename. A
 * filter counts for the whole view, for the subqueries of conditions and for the views below.
 *
 * @param before the definitions by their former names
 * @param after the rewritten definitions by their new names
 * @param renaming gives the new name of a table
 */
@Internal
public record FilteredReads(
    Function<TableName, Optional<CreateTable>> before,
    Function<TableName, Optional<CreateTable>> after,
    UnaryOperator<TableName> renaming) {

  /** A place where a query may read a table. A query of WITH has only its alias. */
  record Read(Optional<TableName> table, Optional<String> alias) {}

  /** The keys of one condition over some reads. They match as in {@code TableFilters}. */
  private record Filter(Set<String> keys, String database, List<Read> reads) {
    Optional<TableName> table(int read) {
      return reads.get(read).table().map(name -> name.in(database));
    }

    boolean appliesTo(int read) {
      return reads.get(read).alias().filter(keys::contains).isPresent()
          || table(read).filter(this::names).isPresent();
    }

    private boolean names(TableName table) {
      String own = table.database().orElseThrow();
      return keys.contains(own + "." + table.table())
          || (own.equals(database) && keys.contains(table.table()));
    }

    /** This filter within the view that a read names. */
    Optional<Filter> inside(int read, Function<TableName, Optional<CreateTable>> definitions) {
      Optional<CreateTable.Source.View> view =
          table(read).flatMap(definitions).flatMap(CreateTable::view);
      if (view.isEmpty()) {
        return Optional.empty();
      }
      TableName name = table(read).orElseThrow();
      String inner = name.database().orElseThrow();
      Set<String> passed = new HashSet<>(keys);
      for (String key : keys) {
        if (!inner.equals(database) && !key.contains(".")) {
          passed.add(database + "." + key);
          definitions.apply(TableName.of(inner, key)).ifPresent(any -> passed.remove(key));
        }
      }
      Optional<String> alias = reads.get(read).alias().or(() -> Optional.of(name.table()));
      return Optional.of(
          new Filter(
              passed,
              inner,
              view.get().materialized()
                  ? List.of(new Read(view.get().to(), alias.filter(any -> !appliesTo(read))))
                  : QueryTables.of(view.get().body()).reads()));
    }
  }

  /** Whether the text of a definition or a query may have filters. */
  public static boolean mayFilter(String text) {
    return text.contains(TableFilterText.SETTING);
  }

  /** Refuses the rename if the former name is that of a view whose filters would not be kept. */
  public void requireSame(TableName view, ErrorCode code, String remedy) {
    List<Filter> former = filters(view, before);
    List<Filter> later = former.isEmpty() ? former : filters(renaming.apply(view), after);
    for (int i = 0; i < former.size(); i++) {
      if (former.size() != later.size() || !agree(former.get(i), later.get(i), new HashSet<>())) {
        throw EngineException.of(
            code,
            "the %s of view %s would filter different tables after the rename; choose other"
                + " names, or %s",
            TableFilterText.SETTING,
            view.text(),
            remedy);
      }
    }
  }

  private boolean agree(Filter former, Filter later, Set<List<Filter>> seen) {
    if (!seen.add(List.of(former, later))) {
      return true;
    }
    if (former.reads().size() != later.reads().size()) {
      return false;
    }
    for (int read = 0; read < former.reads().size(); read++) {
      if (former.appliesTo(read) != later.appliesTo(read)) {
        return false;
      }
      Optional<Filter> was = former.inside(read, before);
      Optional<Filter> is = later.inside(read, after);
      // Another view that takes the name, as after EXCHANGE, has reads of its own.
      if (was.isPresent()
          && is.isPresent()
          && (former.table(read).map(renaming).equals(later.table(read))
              || was.get().reads().equals(is.get().reads()))
          && !agree(was.get(), is.get(), seen)) {
        return false;
      }
    }
    return true;
  }

  /** The filters of a view in the order of their conditions, which a rename keeps. */
  private static List<Filter> filters(
      TableName view, Function<TableName, Optional<CreateTable>> definitions) {
    try {
      return definitions
          .apply(view)
          .flatMap(CreateTable::view)
          .map(CreateTable.Source.View::body)
          .filter(body -> mayFilter(body.text(0)))
          .map(body -> filters(QueryTables.of(body), view.database().orElseThrow()))
          .orElse(List.of());
    } catch (EngineException notUnderstood) {
      Heap.rethrowIfFull(notUnderstood);
      return List.of(); // such a view is not rewritten either
    }
  }

  private static List<Filter> filters(QueryTables query, String database) {
    List<Filter> filters = new ArrayList<>();
    query.withTableFilters(
        entries -> {
          Map<String, Set<String>> keys = new LinkedHashMap<>();
          for (Map.Entry<String, String> entry : entries) {
            keys.computeIfAbsent(entry.getValue(), any -> new HashSet<>()).add(entry.getKey());
          }
          List<Read> reads = new ArrayList<>(query.reads());
          for (String condition : keys.keySet()) {
            Query select = (Query) Parser.statement("SELECT " + condition);
            reads.addAll(QueryTables.of(select.body()).reads());
          }
          keys.values().forEach(own -> filters.add(new Filter(own, database, reads)));
          return entries;
        });
    return filters;
  }
}
