package io.coppice.language.parse;

import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateWorkload;
import io.coppice.language.statement.DropWorkload;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TruncateTables;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.antlr.v4.runtime.CommonTokenStream;

/**
 * Reads CREATE WORKLOAD, DROP WORKLOAD and TRUNCATE ALL TABLES, whose words stay names. Used once.
 */
final class UpkeepParser {
  private final AccessWords words;
  private Optional<String> cluster = Optional.empty();

  private UpkeepParser(CommonTokenStream tokens) {
    this.words = new AccessWords(tokens);
  }

  /** Reads such a statement up to its semicolon, if one begins here. */
  static Optional<Statement> read(CommonTokenStream tokens) {
    return switch (tokens.LA(1)) {
      case ClickHouseParser.CREATE, ClickHouseParser.DROP, ClickHouseParser.TRUNCATE ->
          new UpkeepParser(tokens).statement();
      default -> Optional.empty();
    };
  }

  private Optional<Statement> statement() {
    Statement statement;
    boolean replaces = words.take("CREATE OR REPLACE WORKLOAD");
    if (replaces || words.take("CREATE WORKLOAD")) {
      boolean ifNotExists = words.take("IF NOT EXISTS");
      String name = words.name();
      readCluster();
      Optional<String> parent = words.take("IN") ? Optional.of(words.name()) : Optional.empty();
      statement = new CreateWorkload(name, parent, settings(), replaces, ifNotExists);
      if (words.at("FOR")) {
        throw UnservedWords.error("a resource", words.token());
      }
    } else if (words.take("DROP WORKLOAD")) {
      boolean ifExists = words.take("IF EXISTS");
      statement = new DropWorkload(words.name(), ifExists);
      readCluster();
    } else if (words.take("TRUNCATE ALL TABLES FROM", "TRUNCATE TABLES FROM")) {
      statement = truncate();
    } else {
      return Optional.empty();
    }
    if (!words.ended()) {
      throw words.error("the end of the statement");
    }
    return Optional.of(cluster.isPresent() ? new OnCluster(cluster.get(), statement) : statement);
  }

  private TruncateTables truncate() {
    boolean ifExists = words.take("IF EXISTS");
    String database = words.name();
    boolean negated = words.at("NOT");
    boolean anyCase = words.take("ILIKE", "NOT ILIKE");
    Optional<TruncateTables.Like> like =
        anyCase || words.take("LIKE", "NOT LIKE")
            ? Optional.of(
                new TruncateTables.Like(
                    negated, anyCase, new Literal.StringLiteral(words.string())))
            : Optional.empty();
    readCluster();
    words.take("SYNC", "NO DELAY"); // TRUNCATE always waits
    return new TruncateTables(database, ifExists, like, settings());
  }

  private void readCluster() {
    cluster = words.take("ON CLUSTER") ? Optional.of(words.name()) : Optional.empty();
  }

  private Map<String, Literal> settings() {
    Map<String, Literal> settings = new LinkedHashMap<>();
    while (words.take(settings.isEmpty() ? "SETTINGS" : ",")) {
      String name = words.name();
      words.expect("=");
      settings.put(name, words.literal());
    }
    return settings;
  }
}
