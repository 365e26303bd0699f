package io.coppice.engine.backup;

import io.coppice.backup.run.RestoreTarget;
import io.coppice.backup.run.SystemTable;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.access.AccessBackup;
import io.coppice.engine.access.AccessControl;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.access.RestrictedTables;
import io.coppice.engine.access.Restrictions;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CreateFunction;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.table.ColumnDefinition;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The access entities and SQL functions of an engine, for BACKUP and RESTORE. Thread-safe. */
record SystemObjects(AccessControl access, EngineObjects objects, TableRegistry registry) {
  private static final String ACCESS_FILE = "access01.txt";

  private List<RestrictedTables.Identity> tables() {
    return registry.open().stream()
        .map(
            one ->
                new RestrictedTables.Identity(
                    one.uuid(),
                    one.name(),
                    one.columns().stream().map(ColumnDefinition::name).toList()))
        .toList();
  }

  /**
   * The files of the selected system tables that have any, or that the statement names. The caller
   * holds the {@code CatalogLock}, so that policies and tables have the same names.
   *
   * @param renamed the restrictions of the tables that the backup gives other names
   */
  Map<SystemTable, Map<String, String>> files(
      List<Backup.Element> elements, Restrictions renamed, Consumer<String> warnings) {
    List<SystemTable> selected = SystemTable.selected(elements);
    List<SystemTable> ofAccess = selected.stream().filter(one -> one.kind().isPresent()).toList();
    Map<SystemTable, Map<String, String>> files = new EnumMap<>(SystemTable.class);
    if (selected.contains(SystemTable.FUNCTIONS)) {
      Map<String, String> functions = new TreeMap<>();
      objects
          .functions()
          .forEach(one -> functions.put(FileNames.escape(one.name()) + ".sql", one.text() + "\n"));
      files.put(SystemTable.FUNCTIONS, functions);
    }
    if (!ofAccess.isEmpty()) {
      AccessState state = access.state();
      Optional<String> obstacle = AccessBackup.obstacle(state);
      try {
        state = access.stateAfter(renamed);
      } catch (EngineException e) {
        obstacle = obstacle.or(() -> Optional.of(e.getMessage()));
      }
      obstacle =
          obstacle.map(
              why -> "users, roles, policies, profiles and quotas are not backed up: " + why);
      if (obstacle.isEmpty()) {
        state.problems().forEach(problem -> warnings.accept("the backup lacks a user: " + problem));
        access
            .staleness()
            .ifPresent(why -> warnings.accept("the users may be out of date: " + why));
        for (SystemTable table : ofAccess) {
          Map<String, String> texts = new TreeMap<>();
          texts.put(ACCESS_FILE, AccessBackup.text(state, table.kind().orElseThrow()));
          texts.put(
              SystemTable.RESTRICTED_TABLES,
              RestrictedTables.text(state, table.kind().orElseThrow(), tables()));
          texts.values().removeIf(String::isEmpty);
          files.put(table, texts);
        }
      } else if (ofAccess.stream().anyMatch(one -> one.isNamed(elements))) {
        throw new EngineException(ErrorCode.CANNOT_BACKUP_TABLE, obstacle.get());
      } else {
        warnings.accept(obstacle.get());
      }
    }
    files.entrySet().removeIf(one -> one.getValue().isEmpty() && !one.getKey().isNamed(elements));
    return files;
  }

  Runnable planAccess(
      List<String> texts, RestoreTarget.Existing existing, Consumer<EngineException> leftOut) {
    return access.planRestore(
        texts,
        tables(),
        existing == RestoreTarget.Existing.REFUSE,
        existing == RestoreTarget.Existing.REPLACE,
        leftOut);
  }

  Runnable planFunctions(
      List<String> texts, RestoreTarget.Existing existing, Consumer<EngineException> leftOut) {
    boolean replace = existing == RestoreTarget.Existing.REPLACE;
    List<CreateFunction> wanted = new ArrayList<>();
    for (String text : texts) {
      try {
        CreateFunction stored = parse(text);
        wanted.add(new CreateFunction(stored.name(), stored.definition(), replace, !replace));
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        leftOut.accept(e.within("a SQL function is not restored"));
      }
    }
    for (CreateFunction there : objects.functions()) {
      if (existing == RestoreTarget.Existing.REFUSE
          && wanted.stream().anyMatch(one -> one.name().equals(there.name()))) {
        throw EngineException.of(
            ErrorCode.FUNCTION_ALREADY_EXISTS,
            "function %s already exists; restore with create_function = 'if not exists' to"
                + " keep it, or with 'replace' to take the backup's version",
            there.name());
      }
    }
    return () -> wanted.forEach(objects::create);
  }

  private static CreateFunction parse(String text) {
    if (!(Parser.statement(text) instanceof CreateFunction create)) {
      throw new EngineException(
          ErrorCode.BACKUP_DAMAGED,
          "a function in the backup is damaged: expected CREATE FUNCTION; restore another backup");
    }
    if (EngineObjects.isBuiltIn(create.name())) {
      throw EngineException.of(
          ErrorCode.FUNCTION_ALREADY_EXISTS,
          "the backup's function %s has the name of a built-in function of this release;"
              + " create it again under another name",
          create.name());
    }
    return create;
  }
}
