package io.coppice.engine.ddl;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.FormerNames;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.CreateFunction;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Makes SQL functions follow the tables that they name with a database, by the rules of {@link
 * DefinitionRewrites}. A name without a database belongs to the caller.
 *
 * <p>The {@link FormerNames} of a function are in {@code user_defined/former_names_NAME.txt}, which
 * ClickHouse ignores. Guarded by the {@code CatalogLock}.
 */
public final class FunctionRewrites {
  private static final String PREFIX = "former_names_";

  private final Disk disk;
  private final Map<String, CreateFunction> functions;
  private final Map<String, FormerNames> remembered = new HashMap<>();

  /**
   * @param functions by name; a stored change replaces them there
   */
  public FunctionRewrites(Disk disk, Map<String, CreateFunction> functions) {
    this.disk = disk;
    this.functions = functions;
  }

  /** A function with its new body. */
  record Change(CreateFunction create, FormerNames names) {}

  private static String file(String function) {
    return EngineObjects.DIRECTORY + "/" + PREFIX + FileNames.escape(function) + ".txt";
  }

  private FormerNames of(String function) throws IOException {
    if (!remembered.containsKey(function)) {
      try {
        remembered.put(function, FormerNames.read(disk, file(function)));
      } catch (EngineException damaged) {
        Heap.rethrowIfFull(damaged);
        return FormerNames.NONE; // the function keeps the tables that it names now
      }
    }
    return remembered.get(function);
  }

  /**
   * The changes for a statement that renames or creates tables.
   *
   * @param given whether the statement gives a table this name
   */
  List<Change> follow(Map<TableName, TableName> moves, Predicate<TableName> given)
      throws IOException {
    List<Change> changes = new ArrayList<>();
    for (CreateFunction create : functions.values()) {
      FormerNames before = of(create.name());
      if (!before.includes(given) && !TableReferences.mayName(create.text(), moves.keySet())) {
        continue;
      }
      Map<TableName, List<TableName>> former = new LinkedHashMap<>();
      Expression body =
          TableReferences.ofQualified(
                  before.following(moves, given, UnaryOperator.identity(), former))
              .renamed(create.definition().body(), any -> false);
      FormerNames after = new FormerNames(Optional.empty(), former);
      if (!after.equals(before) || !body.equals(create.definition().body())) {
        Expression.Lambda lambda = new Expression.Lambda(create.definition().parameters(), body);
        changes.add(new Change(new CreateFunction(create.name(), lambda, false, false), after));
      }
    }
    return changes;
  }

  /** The contents of the files of some changes, by path. */
  static Map<String, String> files(List<Change> changes) {
    Map<String, String> files = new TreeMap<>();
    for (Change change : changes) {
      files.put(EngineObjects.file(change.create().name()), change.create().text() + "\n");
      files.put(file(change.create().name()), change.names().text());
    }
    return files;
  }

  /** Notes changes that the catalog has stored. */
  void stored(List<Change> changes) {
    for (Change change : changes) {
      functions.put(change.create().name(), change.create());
      remembered.put(change.create().name(), change.names());
    }
  }

  /** Writes the file of a function, or deletes it if there is no text, and forgets its renames. */
  public void replace(Catalog catalog, String function, Optional<String> text) throws IOException {
    Map<String, Optional<String>> files = new TreeMap<>(Map.of(EngineObjects.file(function), text));
    if (disk.exists(file(function))) {
      files.put(file(function), Optional.empty());
    }
    catalog.changeFiles(files);
    remembered.put(function, FormerNames.NONE);
  }
}
