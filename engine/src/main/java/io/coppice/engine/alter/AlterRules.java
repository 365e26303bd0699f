package io.coppice.engine.alter;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.setting.ReplicaKeys;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.create.CreateCheck;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** What 26.7 allows an ALTER to do to keys and to the columns that an engine needs. */
final class AlterRules {
  private static final Set<String> READ_ONLY_SETTINGS =
      Set.of(
          PartKeys.INDEX_GRANULARITY.name(),
          PartKeys.INDEX_GRANULARITY_BYTES.name(),
          "enable_mixed_granularity_parts",
          ReplicaKeys.SHARED_STORAGE.name(),
          TableKeys.ADD_MINMAX_INDEX_FOR_NUMERIC_COLUMNS.name(),
          TableKeys.ADD_MINMAX_INDEX_FOR_STRING_COLUMNS.name(),
          TableKeys.ADD_MINMAX_INDEX_FOR_TEMPORAL_COLUMNS.name());

  private final CreateTable create;
  private final TableDefinition table;
  private final TableDependencies dependencies;

  /** Columns that are elements of the sorting key themselves. */
  private final Set<String> sorting = new TreeSet<>();

  /** Columns inside expressions of keys. */
  private final Set<String> inside = new TreeSet<>();

  private final Set<String> partition = new TreeSet<>();

  /** Subcolumns that are elements of keys, by their columns. */
  private final Map<String, String> holding = new HashMap<>();

  /** What an engine calls the columns that it needs, by their names. */
  private final Map<String, String> special = new HashMap<>();

  /** The first refusal of a key column's new type. */
  private EngineException ofKeys;

  private final Set<String> added = new HashSet<>();
  private final Set<String> addedWithDefault = new HashSet<>();

  private final boolean storesRows;

  AlterRules(CreateTable create, TableDefinition table, boolean storesRows) {
    this.storesRows = storesRows;
    this.create = create;
    this.table = table;
    this.dependencies = TableDependencies.of(table);
    collect(table.sortingKey(), sorting);
    collect(table.partitionKey(), partition);
    create.sampleBy().ifPresent(e -> inside.addAll(dependencies.named(e)));
    List<Expression> arguments = table.engineArguments();
    for (int i = 0; i < arguments.size(); i++) {
      int at = i;
      for (Expression element : arguments.get(i).keyElements()) {
        if (element instanceof Expression.Identifier column) {
          special.put(column.name(), role(table.kind(), at));
        }
      }
    }
  }

  private void collect(List<Expression> key, Set<String> direct) {
    for (Expression element : key) {
      if (element.bare() instanceof Expression.Identifier column
          && table.column(column.name()).isPresent()) {
        direct.add(column.name());
        continue;
      }
      inside.addAll(dependencies.named(element));
      if (element.bare() instanceof Expression.Identifier subcolumn) {
        dependencies.named(element).forEach(owner -> holding.put(owner, subcolumn.name()));
      }
    }
  }

  private static String role(MergingKind kind, int at) {
    return switch (kind) {
      case COLLAPSING -> "sign";
      case VERSIONED_COLLAPSING -> at == 0 ? "sign" : "version";
      case REPLACING -> at == 0 ? "version" : "is_deleted";
      default -> "columns to sum";
    };
  }

  // Commands by themselves

  static void checkRenames(List<Command> commands) {
    Set<String> from = new HashSet<>();
    Set<String> to = new HashSet<>();
    for (Command command : commands) {
      if (command instanceof Alter.RenameColumn rename) {
        if (!from.add(rename.from())) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "column %s is renamed twice in one statement; keep one RENAME COLUMN",
              rename.from());
        }
        if (to.contains(rename.from())) {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "column %s is renamed more than once in one statement; give its final name in one command",
              rename.from());
        }
        to.add(rename.to());
      }
    }
    for (Command command : commands) {
      if (command instanceof Alter.ModifyColumn modify) {
        String name = modify.column().name();
        if (from.contains(name) || to.contains(name)) {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "column %s is renamed and modified in one statement; use a separate ALTER for each change",
              name);
        }
      }
    }
  }

  static void refuseReadOnly(Collection<String> settings) {
    for (String name : settings) {
      if (READ_ONLY_SETTINGS.contains(name)) {
        throw EngineException.of(
            ErrorCode.READONLY_SETTING,
            "setting %s is read only: it is set when the table is created; for another"
                + " value, copy the rows into a new table",
            name);
      }
    }
  }

  // Columns

  static boolean stored(Column column) {
    return column.kind() == DefaultKind.DEFAULT || column.kind() == DefaultKind.MATERIALIZED;
  }

  void added(List<Column> columns) {
    for (Column column : columns) {
      added.add(column.name());
      if (column.defaults().isPresent()) {
        addedWithDefault.add(column.name());
      }
    }
  }

  /** Refuses to take a column away that a key or the engine needs. */
  void checkColumn(Command command, Draft draft) {
    if (command instanceof Alter.RenameColumn rename) {
      if (holding.containsKey(rename.from())) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_IDENTIFIER,
            "can't rename column %s: a key of the table uses its subcolumn %s; copy the rows"
                + " into a new table instead",
            rename.from(),
            holding.get(rename.from()));
      }
      refuseNeeded("rename", rename.from(), true);
    } else if (command instanceof Alter.ClearElement clear
        && clear.element() == Alter.Element.COLUMN) {
      if (draft.columns.size() == 1) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "can't clear column %s: it is the table's only column; use TRUNCATE or DROP PARTITION",
            clear.name());
      }
      if (clear.partition().filter(p -> p instanceof PartitionId.All).isPresent()) {
        throw EngineException.of(
            ErrorCode.SUPPORT_IS_DISABLED,
            "PARTITION ALL is for DROP, DETACH and ATTACH PARTITION only; leave IN PARTITION out");
      }
      for (String column : dependencies.columnsNamed(clear.name())) {
        refuseNeeded("clear", column, true);
      }
      refuseRecomputing("clear", dependencies, dependencies.columnsNamed(clear.name()));
    } else if (command instanceof Alter.DropElement drop
        && drop.element() == Alter.Element.COLUMN
        && draft.at(drop.name()).isPresent()) {
      if (draft.columns.size() == 1) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "can't drop column %s: it is the table's only column; add another column first,"
                + " or use DROP TABLE",
            drop.name());
      }
      refuseNeeded("drop", drop.name(), false);
    } else if (command instanceof Alter.ModifyColumnSetting modify) {
      refuseSign(modify.column());
    } else if (command instanceof Alter.ResetColumnSetting reset) {
      refuseSign(reset.column());
    }
  }

  private void refuseSign(String column) {
    if ("sign".equals(special.get(column))) {
      throw forbidden(
          "can't change the settings of column %s: it is the sign column of the table's engine",
          column);
    }
  }

  /**
   * Refuses a change of columns from which a MATERIALIZED column is computed that cannot be
   * computed again.
   */
  static void refuseRecomputing(String what, TableDependencies dependencies, Set<String> changed) {
    for (ColumnDefinition column : dependencies.materializedFrom(changed)) {
      Optional<String> obstacle = dependencies.obstacleToRecomputing(column);
      if (obstacle.isPresent()) {
        throw forbidden(
            "can't %s column %s: column %s is computed from it and %s",
            what, String.join(", ", changed), column.name(), obstacle.get());
      }
    }
  }

  /** Whether an earlier command of the same statement has added the column. */
  boolean wasAdded(String column) {
    return added.contains(column);
  }

  private void refuseNeeded(String what, String column, boolean keys) {
    String role = special.get(column);
    boolean key = sorting.contains(column) || inside.contains(column) || partition.contains(column);
    if (role != null || keys && key) {
      throw forbidden(
          "can't %s column %s: it is %s; to do without it, copy the rows into a new table",
          what,
          column,
          role == null ? "part of a key" : "the " + role + " column of the table's engine");
    }
  }

  /**
   * Refuses to change a column that an unsupported projection may need. Its text is not understood,
   * so any mention of the name counts, and a star in the place of a column.
   */
  static void checkProjections(Command command, List<CreateTable.Projection> unsupported) {
    String column;
    if (command instanceof Alter.RenameColumn rename) {
      column = rename.from();
    } else if (command instanceof Alter.ModifyColumn modify) {
      column = modify.column().name();
    } else if (command instanceof Alter.DropElement drop
        && drop.element() == Alter.Element.COLUMN) {
      column = drop.name();
    } else {
      return;
    }
    for (CreateTable.Projection projection : unsupported) {
      if (mentions(projection.select(), column)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "%s: projection %s may depend on the column's current definition; DROP PROJECTION first",
            command.text(),
            projection.name());
      }
    }
  }

  /** Whether the text of a query names a column, or has a star in the place of a column. */
  static boolean mentions(String query, String column) {
    return Pattern.compile(
            "(?<!\\w)%s(?!\\w)|%s|(?i:SELECT|,)\\s*\\*"
                .formatted(Pattern.quote(column), Pattern.quote(Identifiers.backQuote(column))))
        .matcher(query)
        .find();
  }

  @FormatMethod
  private static EngineException forbidden(@FormatString String message, Object... arguments) {
    return EngineException.of(ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN, message, arguments);
  }

  /** Refuses to drop a column that another's default needs. */
  void checkUnused(Draft draft, String name) {
    for (Column column : draft.columns) {
      Set<String> names = new TreeSet<>();
      column.defaults().flatMap(Column.Default::expression).ifPresent(e -> e.collectNames(names));
      if (!column.name().equals(name)
          && (names.contains(name) || draft.owners(names).contains(name))) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_COLUMN,
            "can't drop column %s: column %s depends on it; change or drop that column first",
            name,
            column.name());
      }
    }
    boolean key = sorting.contains(name) || inside.contains(name) || partition.contains(name);
    if (key) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_IDENTIFIER,
          "can't drop column %s: a key of the table uses it; to do without it, copy the"
              + " rows into a new table",
          name);
    }
  }

  private static DataType plain(DataType type) {
    return type instanceof DataType.LowCardinalityType low ? low.inner() : type;
  }

  private void later(EngineException refusal) {
    if (ofKeys == null) {
      ofKeys = refusal;
    }
  }

  /** Refuses what was found about types of key columns, if keys can be made of the new ones. */
  void checkKeyTypes(TableDefinition altered) {
    if (ofKeys != null) {
      CreateCheck.compileKeys(altered);
      throw ofKeys;
    }
  }

  /**
   * Refuses types that parts could not be read as; those that would make keys read other than they
   * were written are refused by {@link #checkKeyTypes}.
   */
  void checkType(Column old, Optional<DataType> said, Column modified) {
    if (said.isEmpty() || ArrowMapping.equalInUtc(said.get(), old.type().orElseThrow())) {
      return;
    }
    DataType from = old.type().orElseThrow();
    DataType to = said.get();
    String name = old.name();
    EnumChanges.check(name, from, to);
    if (inside.contains(name)) {
      later(
          forbidden(
              "can't change the type of column %s: it is in an expression of a key; copy the"
                  + " rows into a new table instead",
              name));
    }
    // A version that only the engine has put behind the key is not in the primary index.
    boolean implied =
        "version".equals(special.get(name))
            && create
                .orderBy()
                .filter(key -> key.elements().size() < table.sortingKey().size())
                .isPresent();
    boolean readsOther =
        sorting.contains(name)
            && !implied
            && !ArrowMapping.sameBytes(from, to)
            && !plain(from).equals(plain(to));
    // 26.7 lets a Date become UInt16 here, and finds the parts broken at its next start: the ids of
    // their partitions are not those of the new type.
    // A dictionary changes neither order nor the names of partitions.
    boolean dictionary = plain(from).equals(plain(to));
    boolean namesOther =
        partition.contains(name)
            && !dictionary
            && !(from.isEnum() && ArrowMapping.sameBytes(from, to));
    if (readsOther || namesOther) {
      later(
          forbidden(
              "column %s is used in a key, and its stored key values would mean something else"
                  + " as %s than as %s; to change the type, copy the rows into a new table",
              name, to.text(), from.text()));
    }
    if ("sign".equals(special.get(name)) || "is_deleted".equals(special.get(name))) {
      throw forbidden(
          "can't change the type of column %s: it is the %s column of the table's engine;"
              + " copy the rows into a new table instead",
          name, special.get(name));
    }
    if ("version".equals(special.get(name)) && narrower(from, to)) {
      throw forbidden(
          "column %s is the version column of the table's engine: its type %s can only be"
              + " widened, and cannot become %s",
          name, from.text(), to.text());
    }
    boolean defaulted = modified.defaults().isPresent() || old.defaults().isPresent();
    if (from.nullable() && !to.nullable() && storesRows && stored(old) && !defaulted) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "column %s has type %s, and converting it to %s needs a value for its NULLs; add"
              + " a DEFAULT to MODIFY COLUMN",
          name,
          from.text(),
          to.text());
    }
  }

  /** Whether versions might come in another order: only numbers of one kind may become wider. */
  private static boolean narrower(DataType from, DataType to) {
    if (from instanceof PlainType && to instanceof PlainType) {
      return !from.isInteger()
          || !to.isInteger()
          || from.isSignedInteger() != to.isSignedInteger()
          || from.widthBytes() > to.widthBytes();
    }
    return !from.getClass().equals(to.getClass());
  }

  // Keys

  void checkPrimaryKey(Draft draft, CreateTable.SortingKey key) {
    List<Expression> primary =
        draft
            .primaryKey
            .map(Expression::keyElements)
            .orElseGet(() -> draft.orderBy.map(CreateTable.SortingKey::elements).orElse(List.of()));
    List<Expression> elements = key.elements();
    for (int i = 0; i < primary.size(); i++) {
      boolean same = i < elements.size() && elements.get(i).text().equals(primary.get(i).text());
      if (!same) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "the primary key must stay a prefix of the sorting key: at position %d expected"
                + " %s, found %s; begin the new ORDER BY with the columns of the primary key",
            i + 1,
            primary.get(i).text(),
            i < elements.size() ? elements.get(i).text() : "the end");
      }
    }
  }

  /** What is added to the sorting key may only use columns that the same statement adds. */
  void checkSortingKey(Draft draft) {
    if (table.oldSyntax() && !draft.orderBy.equals(create.orderBy())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "MODIFY ORDER BY needs a table that was created with ORDER BY; copy the rows"
              + " into a new table instead");
    }
    List<Expression> before = new ArrayList<>(table.sortingKey());
    List<Expression> after = draft.orderBy.map(CreateTable.SortingKey::elements).orElse(before);
    for (int i = 0; i < after.size(); i++) {
      boolean same =
          i < before.size() && before.get(i).bare().text().equals(after.get(i).bare().text());
      if (same) {
        boolean descending =
            draft.orderBy.map(key -> key.descending()).orElse(table.descending()).get(i);
        if (descending != table.descending().get(i)) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "existing parts are sorted by %s %s, so its direction can't be changed; copy the"
                  + " rows into a new table instead",
              before.get(i).text(),
              descending ? "ascending" : "descending");
        }
        continue;
      }
      Set<String> names = new TreeSet<>();
      after.get(i).collectNames(names);
      for (String name : draft.owners(names)) {
        if (draft.at(name).isPresent() && !added.contains(name)) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "can't add the existing column %s to the sorting key: expressions added to"
                  + " the sorting key may use only columns that the same ALTER adds; copy the"
                  + " rows into a new table instead",
              name);
        }
        if (addedWithDefault.contains(name)) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "column %s is added with a default expression and can't be in the sorting key,"
                  + " because the stored rows would be out of order; add it without a default",
              name);
        }
      }
    }
  }
}
