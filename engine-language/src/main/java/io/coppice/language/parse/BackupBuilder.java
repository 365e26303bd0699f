package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.BackupTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.antlr.v4.runtime.Token;

/** Builds BACKUP and RESTORE statements from their parse trees. */
record BackupBuilder(
    TreeBuilder expressions, Function<ClickHouseParser.PartitionContext, PartitionId> partitions) {
  Statement statement(ClickHouseParser.BackupContext node) {
    ClickHouseParser.BackupPlaceContext place = node.backupPlace();
    Optional<BackupLocation> base = Optional.empty();
    List<ClickHouseParser.SettingContext> settings = new ArrayList<>();
    for (ClickHouseParser.BackupSettingContext setting : place.backupSetting()) {
      if (setting.setting() != null) {
        settings.add(setting.setting());
      } else if (TreeBuilder.name(setting.identifier()).equals("base_backup")) {
        base = Optional.of(location(setting.backupLocation()));
      } else {
        throw SyntaxErrors.error(setting.getStart(), "base_backup");
      }
    }
    Backup backup =
        new Backup(
            node.RESTORE() != null,
            node.backupElement().stream().map(this::element).toList(),
            location(place.backupLocation()),
            base,
            expressions.settings(settings),
            place.ASYNC() != null,
            Optional.ofNullable(place.formatName())
                .map(name -> TreeBuilder.named(name.getStart())));
    if (node.onCluster() == null
        && backup.elements().get(0) instanceof Backup.OfTable table
        && backup.location().arguments().size() == 1) {
      BackupTable simple =
          new BackupTable(
              backup.restore(),
              table.name(),
              table.as(),
              backup.location().arguments().get(0),
              backup.settings());
      return simple.general().equals(backup) ? simple : backup;
    }
    return backup;
  }

  private BackupLocation location(ClickHouseParser.BackupLocationContext node) {
    return new BackupLocation(
        node.getStart().getText(),
        node.STRING().stream().map(text -> argument(text.getSymbol())).toList());
  }

  private String argument(Token token) {
    if (!(token instanceof Placeholder)) {
      return TreeBuilder.string(token);
    }
    Expression given = expressions.stringValue(token);
    if (given instanceof Expression.FunctionCall typed && typed.name().equals("CAST")) {
      given = typed.arguments().get(0);
    }
    if (!(given instanceof Literal.StringLiteral text)) {
      throw new EngineException(
          ErrorCode.BAD_QUERY_PARAMETER,
          "a parameter for the location of a backup must be a string");
    }
    return text.value();
  }

  private Backup.Element element(ClickHouseParser.BackupElementContext node) {
    if (node instanceof ClickHouseParser.BackupOfTableContext table) {

      requireWord(table.plural, "PARTITION", "PARTITIONS");
      return new Backup.OfTable(
          QueryBuilder.tableName(table.tableName(0)),
          Optional.ofNullable(table.tableName(1)).map(QueryBuilder::tableName),
          table.partition().stream().map(partitions).toList());
    }
    if (node instanceof ClickHouseParser.BackupOfDatabaseContext database) {
      return new Backup.OfDatabase(
          TreeBuilder.name(database.identifier(0)),
          Optional.ofNullable(database.identifier(1)).map(TreeBuilder::name),
          tables(database.exceptTables()));
    }
    ClickHouseParser.BackupOfAllContext all = (ClickHouseParser.BackupOfAllContext) node;
    return new Backup.OfAll(
        all.identifier().stream().map(TreeBuilder::name).toList(), tables(all.exceptTables()));
  }

  private static void requireWord(Token word, String... expected) {
    if (word != null && !List.of(expected).contains(word.getText().toUpperCase(Locale.ROOT))) {
      throw SyntaxErrors.error(word, String.join(" or ", expected));
    }
  }

  private static List<TableName> tables(ClickHouseParser.ExceptTablesContext node) {
    return node == null
        ? List.of()
        : node.tableName().stream().map(QueryBuilder::tableName).toList();
  }
}
