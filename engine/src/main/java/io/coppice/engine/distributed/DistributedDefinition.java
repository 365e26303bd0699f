package io.coppice.engine.distributed;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.insert.DistributedInsert;
import io.coppice.distributed.send.SpoolSettings;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.ViewRules;
import io.coppice.engine.view.PartlessDefinitions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The arguments of {@code ENGINE = Distributed(cluster, database, table[, key[, policy]])}.
 * Immutable.
 *
 * @param cluster its name, perhaps with macros
 * @param columns the table as a MergeTree table without keys
 */
record DistributedDefinition(
    CreateTable create,
    String cluster,
    TableName remote,
    Optional<Expression> shardingKey,
    TableDefinition columns,
    SpoolSettings settings) {
  static final String ENGINE = "Distributed";

  private static final List<String> NAMES = List.of("cluster", "database", "table");

  /**
   * Reads a complete CREATE TABLE. Settings that are unknown here are left out.
   *
   * @param durable whether the spool syncs unless the table says otherwise
   */
  static DistributedDefinition of(CreateTable create, boolean durable) {
    List<Expression> arguments = arguments(create);
    String database = name(arguments.get(1), "database");
    String table = name(arguments.get(2), "table");
    if (table.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: the name of the remote table is empty; give the shards' table as the"
              + " third argument of Distributed",
          create.table());
    }
    Map<String, Literal> known = new LinkedHashMap<>(create.settings());
    known.keySet().removeIf(setting -> !SpoolSettings.knows(setting));
    return new DistributedDefinition(
        create,
        name(arguments.get(0), "cluster"),
        database.isEmpty() ? TableName.of(table) : TableName.of(database, table),
        arguments.stream().skip(3).findFirst(),
        TableDefinition.of(PartlessDefinitions.asMergeTree(create), Profile.MODERN),
        SpoolSettings.of(known, durable));
  }

  private static List<Expression> arguments(CreateTable create) {
    List<Expression> arguments = create.engine().orElseThrow().arguments();
    if (arguments.size() < 3 || arguments.size() > 5) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "table %s: expected Distributed(cluster, database, table[, sharding key[, policy]]),"
              + " found %d arguments",
          create.table(),
          arguments.size());
    }
    return arguments;
  }

  private static String name(Expression argument, String what) {
    if (argument instanceof Literal.StringLiteral text) {
      return text.value();
    }
    if (argument instanceof Expression.Identifier identifier) {
      return identifier.name();
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "the %s of a Distributed table is %s, expected a name; put it in single quotes",
        what,
        argument.text());
  }

  /** The engine as ClickHouse stores it: with the three names as strings. */
  static Definition withQuotedNames(CreateTable create) {
    List<Expression> arguments = new ArrayList<>(arguments(create));
    for (int i = 0; i < NAMES.size(); i++) {
      arguments.set(i, new Literal.StringLiteral(name(arguments.get(i), NAMES.get(i))));
    }
    return new Definition(ENGINE, arguments);
  }

  /** The storage policy of the spool, unless that lies in the data directory. */
  Optional<String> policy() {
    return arguments(create).stream()
        .skip(4)
        .map(one -> name(one, "policy"))
        .filter(one -> !one.equals("default"))
        .findFirst();
  }

  /** Refuses a sharding key that does not compile or is no integer. */
  void checkKey() {
    shardingKey.ifPresent(
        key -> DistributedInsert.shardingKey(key, columns, Surroundings.system()));
  }

  /**
   * The definition after an ALTER whose commands are all {@linkplain PartlessDefinitions#supports
   * supported}.
   */
  DistributedDefinition altered(Alter alter, boolean durable) {
    Map<String, Literal> newSettings = new LinkedHashMap<>(create.settings());
    List<Alter.Command> ofColumns = new ArrayList<>();
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.ModifySetting modify) {
        modify.settings().keySet().forEach(SpoolSettings::requireKnown);
        newSettings.putAll(modify.settings());
      } else if (command instanceof Alter.ResetSetting reset) {
        reset.names().stream()
            .filter(setting -> !newSettings.containsKey(setting))
            .forEach(SpoolSettings::requireKnown);
        reset.names().forEach(newSettings::remove);
      } else {
        ofColumns.add(command);
      }
    }
    CreateTable changed =
        Alteration.of(
                PartlessDefinitions.asMergeTree(create),
                ofColumns,
                Profile.MODERN,
                alter.settings(),
                false)
            .create();
    DistributedDefinition altered =
        of(changed.with(create.engine().orElseThrow()).with(newSettings), durable);
    altered.checkKey();
    Set<String> key = TableDependencies.of(columns).named(shardingKey.stream().toList());
    for (Alter.Command command : ofColumns) {
      if (ViewRules.removed(command).filter(key::contains).isPresent()) {
        // Another column has taken the name, and would send rows to other shards.
        throw EngineException.of(
            ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
            "table %s: %s: the sharding key uses the column; create the Distributed table"
                + " anew with another key",
            create.table(),
            command.text());
      }
    }
    return altered;
  }
}
