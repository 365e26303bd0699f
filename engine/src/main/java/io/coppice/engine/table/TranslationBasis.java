package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The facts about a table on which the translation of a standard ALTER, UPDATE or DELETE rests.
 * They travel with the statement as a setting, and the table compares them where it commits the
 * change. Hosts may differ in all other facts.
 *
 * <p>The setting has {@code d} if the statement itself changes such facts, and else {@code r}. The
 * hash of each fact follows in hexadecimal, behind a space. Other servers compute the same hashes,
 * so the text of a fact must not change.
 */
public final class TranslationBasis {
  private static final String OF_DEFINITION = "d";
  public static final String OF_ROWS = "r";

  /** Begins a word about a table that a query reads. The changed table does not compare those. */
  public static final String OF_QUERY = "q";

  private final TableDependencies dependencies;

  /** The texts of each fact, by its kind and its column. */
  private final Map<String, Set<String>> facts = new HashMap<>();

  private TranslationBasis(CreateTable create, TableDefinition definition) {
    this.dependencies = TableDependencies.of(definition);
    for (ColumnDefinition column : definition.columns()) {
      fact("type " + column.name()).add(column.type().text());
      fact("default " + column.name()).add(defaultOf(column));
      fact("checks " + column.name());
      fact("users " + column.name());
      for (String input : dependencies.named(column.expression().stream().toList())) {
        fact("users " + input).add(column.name());
      }
    }
    Set<String> all = fact("checks");
    for (Expression check : AddedChecks.conditions(create)) {
      Set<String> inputs =
          dependencies.closure(dependencies.named(check), TranslationBasis::follows);
      List<String> texts = new ArrayList<>(List.of(check.text()));
      for (String input : inputs) {
        definition
            .column(input)
            .filter(TranslationBasis::follows)
            .ifPresent(one -> texts.add(defaultOf(one)));
      }
      inputs.forEach(input -> fact("checks " + input).addAll(texts));
      all.addAll(texts);
    }
    Set<String> expiring = fact("ttl");
    create.columns().stream()
        .filter(one -> one.ttl().isPresent())
        .forEach(one -> expiring.add(one.name()));
    if (groups(create.ttl())) {
      expiring.add(new Alter.ModifyTtl(create.ttl()).text());
    }
  }

  private Set<String> fact(String name) {
    return facts.computeIfAbsent(name, any -> new TreeSet<>());
  }

  private static boolean follows(ColumnDefinition column) {
    return column.defaultKind() != Column.DefaultKind.DEFAULT;
  }

  private static String defaultOf(ColumnDefinition column) {
    return column.defaultKind() + " " + column.expression().map(Expression::text).orElse("");
  }

  private static boolean groups(List<CreateTable.TtlElement> rules) {
    return rules.stream().anyMatch(rule -> rule.action() instanceof CreateTable.TtlAction.GroupBy);
  }

  private String hash(String name) {
    return hashOf(name + facts.get(name));
  }

  public static String hashOf(String fact) {
    return Long.toHexString(new SipHash().update(fact.getBytes(StandardCharsets.UTF_8)).hash64());
  }

  /** The value of the setting, for commands that were translated for a table. */
  public static String of(
      CreateTable create, TableDefinition definition, List<Alter.Command> commands) {
    TranslationBasis table = new TranslationBasis(create, definition);
    return (commands.stream().anyMatch(TranslationBasis::changesFacts) ? OF_DEFINITION : OF_ROWS)
        + new FormerNames(create, commands)
            .applied().stream()
                .flatMap(command -> table.neededBy(command).stream())
                .distinct()
                .filter(table.facts::containsKey)
                .map(name -> " " + table.hash(name))
                .collect(Collectors.joining());
  }

  private static boolean changesFacts(Alter.Command command) {
    return UnstoredColumns.redefined(command).isPresent()
        || command instanceof Alter.ModifyColumn
        || command instanceof Alter.RemoveProperty
        || command instanceof Alter.RenameColumn
        || command instanceof Alter.DropElement
        || command instanceof Alter.AddConstraint
        || command instanceof Alter.ModifyTtl
        || command instanceof Alter.RemoveTtl;
  }

  private List<String> neededBy(Alter.Command command) {
    List<String> names = new ArrayList<>();
    dependencies.named(translated(command)).forEach(column -> names.add("type " + column));
    if (command instanceof Alter.Update update) {
      update
          .assignments()
          .forEach(set -> names.addAll(List.of("type " + set.column(), "checks " + set.column())));
    } else if (command instanceof Alter.ModifyColumn modify) {
      Column column = modify.column();
      if (column.type().isPresent() || column.ttl().isPresent()) {
        names.addAll(List.of("checks " + column.name(), "users " + column.name()));
      }
      if (column.type().isEmpty() && column.defaults().isPresent()) {
        names.add("type " + column.name());
      }
    } else if (command instanceof Alter.ClearElement clear) {
      names.addAll(List.of("default " + clear.name(), "checks " + clear.name()));
    } else if (command instanceof Alter.MaterializeElement again) {
      names.add("checks " + again.name());
    } else if (command instanceof Alter.AddConstraint) {
      names.add("ttl");
    } else if (command instanceof Alter.ModifyTtl modify && groups(modify.elements())) {
      names.add("checks");
    }
    return names;
  }

  /** The expressions of a command whose translation depends on the types of their columns. */
  public static List<Expression> translated(Alter.Command command) {
    if (command instanceof Alter.Update update) {
      return Stream.concat(
              update.assignments().stream().map(CreateTable.Assignment::expression),
              Stream.of(update.where()))
          .toList();
    } else if (command instanceof Alter.Delete delete) {
      return List.of(delete.where());
    } else if (command instanceof Alter.AddConstraint add) {
      return List.of(add.constraint().expression());
    }
    Optional<Column.Default> value =
        command instanceof Alter.AddColumn add
            ? add.column().defaults()
            : command instanceof Alter.ModifyColumn modify
                ? modify.column().defaults()
                : Optional.empty();
    return value.flatMap(Column.Default::expression).stream().toList();
  }

  /** Whether a statement is a translation that this server has to check. */
  public static boolean isIn(Map<String, Literal> settings) {
    return !ChangeKeys.COPPICE_TRANSLATION_BASIS.in(settings).isEmpty();
  }

  /** As {@link #require}, unless an earlier step of the statement has changed the definition. */
  public static void requireForRows(TableState table, Map<String, Literal> settings) {
    if (ChangeKeys.COPPICE_TRANSLATION_BASIS.in(settings).startsWith(OF_ROWS)) {
      require(table, settings);
    }
  }

  /** Throws if a fact is not true of a table. No ALTER may come between this and the commit. */
  public static void require(TableState table, Map<String, Literal> settings) {
    List<String> needed =
        Stream.of(ChangeKeys.COPPICE_TRANSLATION_BASIS.in(settings).split(" "))
            .skip(1)
            .filter(word -> !word.startsWith(OF_QUERY))
            .toList();
    if (needed.isEmpty()) {
      return;
    }
    TranslationBasis now = new TranslationBasis(table.create(), table.definition());
    if (!now.facts.keySet().stream()
        .map(now::hash)
        .collect(Collectors.toSet())
        .containsAll(needed)) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "the columns or constraints of table %s have changed since the statement was"
              + " checked; run the statement again on this server",
          table.name().text());
    }
  }
}
