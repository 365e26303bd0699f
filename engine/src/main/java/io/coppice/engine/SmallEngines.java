package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.distributed.DistributedFactory;
import io.coppice.engine.view.DictionaryDefinition;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.expression.LookupShape;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The engines Log, TinyLog, StripeLog, Set and Join. A new table of these is stored as a MergeTree
 * table, so its rows are as safe as any, and ClickHouse reads them. Stateless.
 */
@Internal
public final class SmallEngines {
  /** Their names. */
  public static final List<String> NAMES = List.of("Join", "Log", "Set", "StripeLog", "TinyLog");

  /** Marks a table of which only the first row of each key counts. */
  private static final CreateTable.Constraint ANY_JOIN =
      new CreateTable.Constraint("_join_any", true, Literal.IntegerLiteral.of(1));

  /** Marks a table that is emptied when an engine opens its directory for writing. */
  private static final CreateTable.Constraint NOT_PERSISTENT =
      new CreateTable.Constraint("_not_persistent", true, Literal.IntegerLiteral.of(1));

  private static final String PERSISTENT = "persistent";

  private SmallEngines() {}

  private static boolean asksToForget(CreateTable create) {
    Literal persistent = create.settings().get(PERSISTENT);
    return persistent != null
        && List.of("Join", "Set").contains(create.engineName())
        && persistent.text().matches("(?i)'?(0|false)'?");
  }

  /** The same table without {@code persistent = 0}. */
  public static CreateTable persistent(CreateTable create) {
    Map<String, Literal> settings = new LinkedHashMap<>(create.settings());
    settings.remove(PERSISTENT);
    return asksToForget(create) ? create.with(settings) : create;
  }

  /** Empties the tables with {@code persistent = 0}. A failure leaves the engine usable. */
  static void forgetRows(Engine engine, Collection<? extends Storage> tables) {
    for (Storage table : tables) {
      if (forgetsRows(table.create())) {
        try {
          engine.truncateTable(table.name(), false);
        } catch (EngineException e) {
          System.getLogger(SmallEngines.class.getName())
              .log(
                  System.Logger.Level.WARNING,
                  "table " + table.name().text() + " keeps its rows despite persistent = 0",
                  e);
        }
      }
    }
  }

  /** Whether a start empties the table. */
  @Internal
  public static boolean forgetsRows(CreateTable create) {
    return create.constraints().contains(NOT_PERSISTENT) && create.engineName().equals("MergeTree");
  }

  /** The MergeTree table for a new table of these engines; any other as it is. */
  public static CreateTable stored(CreateTable create) {
    if (create.attach()
        || create.engine().filter(engine -> NAMES.contains(engine.name())).isEmpty()) {
      return create;
    }
    DistributedFactory.refuseMergeTreeClauses(create);
    List<Expression> arguments = create.engine().orElseThrow().arguments();
    List<CreateTable.Constraint> constraints = new ArrayList<>(create.constraints());
    List<Expression> key = List.of();
    if (create.engineName().equals("Join") ? arguments.size() < 3 : !arguments.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "table %s: wrong arguments for the engine; Join takes (strictness, kind, keys),"
              + " and Log and Set take none",
          create.table());
    }
    if (!arguments.isEmpty()) {
      String kind =
          (arguments.get(0).text() + " " + arguments.get(1).text())
              .replace("`", "")
              .toUpperCase(Locale.ROOT);
      key = arguments.subList(2, arguments.size());
      if (!kind.matches("(ANY|ALL|SEMI|ANTI) (LEFT|INNER|RIGHT|FULL)")
          || !key.stream().allMatch(Expression.Identifier.class::isInstance)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "table %s: expected an engine such as Join(ANY, LEFT, column)",
            create.table());
      }
      if (kind.matches("ANY (LEFT|INNER)")) {
        constraints.add(ANY_JOIN);
      }
    }
    Map<String, Literal> settings = new LinkedHashMap<>(create.settings());
    settings.remove(PERSISTENT);
    if (asksToForget(create)) {
      constraints.add(NOT_PERSISTENT);
    }
    if (!key.isEmpty()) {
      settings.put(TableKeys.ALLOW_NULLABLE_KEY.name(), Literal.IntegerLiteral.of(1));
    }
    return new CreateTable(
        false,
        create.orReplace(),
        create.ifNotExists(),
        create.database(),
        create.table(),
        create.uuid(),
        create.columns(),
        List.of(),
        List.of(),
        constraints,
        Optional.of(new Definition("MergeTree", List.of())),
        Optional.empty(),
        Optional.empty(),
        Optional.of(
            new CreateTable.SortingKey(
                key.size() == 1
                    ? key.get(0)
                    : new Expression.FunctionCall("tuple", List.of(), key, !key.isEmpty()),
                Collections.nCopies(key.size(), false))),
        Optional.empty(),
        List.of(),
        settings,
        create.comment(),
        create.source(),
        create.mustExist());
  }

  /** AS copies the constraints of another table, but the mark goes with the engine. */
  public static CreateTable marked(CreateTable complete, CreateTable stored) {
    List<Alter.Command> changes = new ArrayList<>();
    if (stored.engine().isPresent() && isAnyJoin(stored) != isAnyJoin(complete)) {
      changes.add(marking(ANY_JOIN, isAnyJoin(stored)));
    }
    boolean forgets = stored.constraints().contains(NOT_PERSISTENT);
    // Only a MergeTree table has such clauses.
    boolean ownEngine =
        stored.engine().isPresent()
            || stored.orderBy().isPresent()
            || stored.primaryKey().isPresent()
            || stored.partitionBy().isPresent()
            || !stored.ttl().isEmpty();
    if (ownEngine && forgets != complete.constraints().contains(NOT_PERSISTENT)) {
      changes.add(marking(NOT_PERSISTENT, forgets));
    }
    return changes.isEmpty()
        ? complete
        : Alteration.of(complete, changes, Profile.MODERN, Map.of()).create();
  }

  /** A copy with another key is no Join table, or that key would hide rows. */
  public static CreateTable copyOf(CreateTable source, CreateTable copy) {
    return copy.constraints().contains(ANY_JOIN) && !source.orderBy().equals(copy.orderBy())
        ? Alteration.of(copy, List.of(marking(ANY_JOIN, false)), Profile.MODERN, Map.of()).create()
        : copy;
  }

  private static Alter.Command marking(CreateTable.Constraint mark, boolean set) {
    return set
        ? new Alter.AddConstraint(mark, true)
        : new Alter.DropElement(Alter.Element.CONSTRAINT, mark.name(), true);
  }

  /** Whether a table was made with {@code Join(ANY, …)}. */
  public static boolean isAnyJoin(CreateTable create) {
    return create.constraints().contains(ANY_JOIN)
        && create.orderBy().isPresent()
        && create.source().filter(CreateTable.Source.View.class::isInstance).isEmpty();
  }

  private static List<String> key(TableDefinition table) {
    return table.sortingKey().stream()
        .map(
            column ->
                column.bare() instanceof Expression.Identifier name ? name.name() : column.text())
        .toList();
  }

  public static LookupShape shape(TableName named, TableDefinition table) {
    Set<String> order = new LinkedHashSet<>(key(table));
    table.columns().stream()
        .filter(ColumnDefinition::stored)
        .forEach(column -> order.add(column.name()));
    return new LookupShape(
        named.text(),
        order.stream()
            .map(
                name ->
                    new LookupShape.Column(
                        name,
                        table
                            .column(name)
                            .orElseThrow(
                                () ->
                                    EngineException.of(
                                        ErrorCode.BAD_ARGUMENTS,
                                        "the key %s of a Join table is not one of its columns; name a column of the table",
                                        name))
                            .type(),
                        Optional.empty()))
            .toList(),
        key(table).size(),
        LookupShape.Kind.FIRST,
        Optional.empty());
  }

  /** The statement that leaves only the first row of each key. */
  public static OptimizeTable deduplication(Storage table) {
    return (OptimizeTable)
        Parser.statement(
            key(table.definition()).stream()
                .map(Identifiers::backQuote)
                .collect(
                    Collectors.joining(
                        ", ",
                        "OPTIMIZE TABLE " + table.name().text() + " FINAL DEDUPLICATE BY ",
                        "")));
  }

  static Query.Body query(TableName table, LookupShape shape) {
    return DictionaryDefinition.parsed(
        shape.columns().stream()
            .map(column -> Identifiers.backQuote(column.name()))
            .collect(Collectors.joining(", ", "SELECT ", " FROM " + table.text())));
  }
}
