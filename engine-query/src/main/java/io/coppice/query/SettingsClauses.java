package io.coppice.query;

import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CheckTable;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.table.SettingsRegistry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Finds the SETTINGS clauses of statements. Stateless. */
final class SettingsClauses {
  private SettingsClauses() {}

  /** The settings that hold for all of a statement. */
  static Map<String, Literal> of(Statement statement) {
    if (statement instanceof Insert insert) {
      Map<String, Literal> both = new LinkedHashMap<>();
      if (insert.source() instanceof Insert.Source.Rows rows) {
        both.putAll(of(rows.query()));
      }
      both.putAll(insert.settings()); // which win over those of its query
      return both;
    }
    Optional<Backup> backup = BackupStatements.of(statement);
    if (backup.isPresent()) {
      return BackupStatements.sessionSettings(backup.get());
    }
    if (statement instanceof OnCluster on) {
      return of(on.statement());
    }
    if (statement instanceof CreateTemporaryTable create) {
      return of(create.table());
    }
    if (statement instanceof Explain explain) {
      return of(explain.statement());
    }
    if (statement instanceof Alter alter) {
      return alter.settings();
    }
    if (statement instanceof DeleteRows delete) {
      return delete.settings();
    }
    if (statement instanceof UpdateRows update) {
      return update.settings();
    }
    if (statement instanceof CheckTable check) {
      return check.settings();
    }
    if (statement instanceof OptimizeTable optimize) {
      return optimize.settings();
    }
    if (statement instanceof Drop drop) {
      return drop.settings();
    }
    if (statement instanceof TruncateTable truncate) {
      return truncate.settings();
    }
    if (statement instanceof Show show) {
      return show.settings();
    }
    if (statement instanceof DescribeTable describe) {
      return describe.settings();
    }
    Map<String, Literal> own = new LinkedHashMap<>();
    if (statement instanceof Query query) {
      own.putAll(trailing(query.body()));
      own.putAll(query.settings());
    } else if (statement instanceof CreateTable create && !create.attach()) {
      if (create.source().orElse(null) instanceof CreateTable.Source.Rows rows) {
        own.putAll(trailing(rows.body()));
      }
      create
          .settings()
          .forEach(
              (name, value) -> {
                if (!SettingsRegistry.ofTables().containsKey(name)
                    && SettingsRegistry.ofQueries().containsKey(name)) {
                  own.put(name, value);
                }
              });
    }
    return own;
  }

  /** The SETTINGS clause at the end of a query, which holds for all of it. */
  private static Map<String, Literal> trailing(Query.Body body) {
    return body instanceof Query.Union union
        ? trailing(union.operands().get(union.operands().size() - 1))
        : ((Select) body).settings();
  }
}
