package io.coppice.backup.run;

import io.coppice.backup.run.RestorePlan.Part;
import io.coppice.backup.run.RestorePlan.TablePlan;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * What the pending mutations of a backup look up in dictionaries and Join tables. A RESTORE runs
 * those mutations, so it must fill their sources first. Confined to one thread.
 */
final class PendingLookups {
  private final List<TablePlan> tables;
  private final BackupContents backup;
  private final RestoreTarget target;
  private final Map<TableName, TablePlan> byName = new HashMap<>();

  /** A dictionary or view on the way to a source need not be in the backup. */
  private final Set<TableName> known = new HashSet<>();

  PendingLookups(List<TablePlan> tables, BackupContents backup, RestoreTarget target) {
    this.tables = tables;
    this.backup = backup;
    this.target = target;
    tables.forEach(one -> byName.put(one.table().create().name(), one));
    known.addAll(byName.keySet());
    known.addAll(target.tableNames());
  }

  /**
   * The tables by the round in which they are filled. Round 0 has those whose pending mutations
   * look nothing up. Any other comes after the tables that it reads, unless they read it too.
   */
  SortedMap<Integer, List<TablePlan>> rounds() {
    Set<TableName> looking = new HashSet<>(byName.keySet());
    looking.removeIf(name -> !byName.get(name).mutationLooksUp());
    SortedMap<Integer, List<TablePlan>> rounds = new TreeMap<>(Map.of(0, new ArrayList<>()));
    for (TablePlan one : tables) {
      TableName name = one.table().create().name();
      Set<TableName> read = new HashSet<>();
      if (looking.contains(name)) {
        addWithSources(name, read);
        read.retainAll(looking);
      }
      rounds.computeIfAbsent(read.size(), any -> new ArrayList<>()).add(one);
    }
    return rounds;
  }

  /** What a table reads that depends on the restored rows of other tables, sources first. */
  List<TableName> restoredSources(TablePlan table) {
    TableName own = table.table().create().name();
    Set<TableName> read = new HashSet<>();
    addWithSources(own, read);
    Map<TableName, Integer> depths = new HashMap<>();
    for (TableName name : read) {
      Set<TableName> sources = new HashSet<>();
      addWithSources(name, sources);
      if (!sources.contains(own)
          && sources.stream()
              .anyMatch(one -> byName.containsKey(one) && !byName.get(one).parts().isEmpty())) {
        depths.put(name, sources.size());
      }
    }
    return depths.keySet().stream().sorted(Comparator.comparing(depths::get)).toList();
  }

  private void addWithSources(TableName name, Set<TableName> read) {
    if (!read.add(name)) {
      return;
    }
    Optional<TablePlan> plan = Optional.ofNullable(byName.get(name));
    plan.map(one -> one.table().create()).or(() -> target.definition(name)).stream()
        .flatMap(create -> ReadTables.of(create, name.database().orElseThrow(), known).stream())
        .forEach(source -> addWithSources(source, read));
    plan.stream().flatMap(TablePlan::lookedUp).forEach(source -> addWithSources(source, read));
  }

  /** A part is mutated before its table gets it, so such a lookup would miss the restored rows. */
  void refuseThoseOfOwnRows() {
    for (TablePlan one : tables) {
      Set<TableName> read = new HashSet<>();
      one.lookedUp().forEach(source -> addWithSources(source, read));
      lookedUpByDefaults(one).forEach(source -> addWithSources(source, read));
      if (read.contains(one.table().create().name())) {
        throw new EngineException(
                ErrorCode.CANNOT_RESTORE_TABLE,
                "the backup has an unfinished mutation that reads a dictionary or table"
                    + " which may depend on the restored table's own rows, so it cannot be"
                    + " applied during the restore. Back up again when the mutation is done."
                    + " With coppice_skip_mutations = 1 the rows are restored as they were"
                    + " before that mutation")
            .within(RestorePlan.nothingRestored(one.source()));
      }
    }
  }

  /** What the pending mutations look up through columns that they compute. */
  private Set<TableName> lookedUpByDefaults(TablePlan table) {
    Set<TableName> found = new HashSet<>();
    CreateTable create = table.table().create();
    if (!TableReferences.mayLookUp(create.text())) {
      return found;
    }
    for (Part part : table.parts()) {
      List<String> texts = new ArrayList<>();
      part.pending().stream()
          .filter(command -> !(command instanceof Alter.ClearElement))
          .forEach(command -> texts.add(command.text()));
      if (texts.isEmpty()) {
        continue;
      }
      String stored = backup.columns(part.directory());
      Map<String, Expression> unstored = new HashMap<>();
      List<Expression> computed = new ArrayList<>();
      for (Column column : create.columns()) {
        Optional<Expression> expression = column.defaults().flatMap(Column.Default::expression);
        if (column.kind() == Column.DefaultKind.MATERIALIZED) {
          expression.filter(one -> updatesInputOf(part, one)).ifPresent(computed::add);
        }
        if (!stored.contains("\n`" + column.name() + "` ")) {
          expression.ifPresent(one -> unstored.put(column.name(), one));
        }
      }
      computed.forEach(one -> texts.add(one.text()));
      for (int i = 0; i < texts.size(); i++) {
        for (String name : List.copyOf(unstored.keySet())) {
          if (namesColumn(texts.get(i), name)) {
            texts.add(unstored.get(name).text());
            computed.add(unstored.remove(name));
          }
        }
      }
      String database = create.name().database().orElseThrow();
      computed.forEach(one -> found.addAll(TableReferences.in(one, database, any -> false)));
    }
    return found;
  }

  private static boolean updatesInputOf(Part part, Expression expression) {
    return part.pending().stream()
        .anyMatch(
            command ->
                command instanceof Alter.Update update
                    && update.assignments().stream()
                        .anyMatch(one -> namesColumn(expression.text(), one.column())));
  }

  private static boolean namesColumn(String text, String column) {
    String word = Pattern.quote(Identifiers.backQuoteIfNeeded(column));
    return Pattern.compile("(?<![\\w'])" + word + "(?![\\w'(])").matcher(text).find();
  }
}
