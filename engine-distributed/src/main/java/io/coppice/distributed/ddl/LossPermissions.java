package io.coppice.distributed.ddl;

import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UpdateRows;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The settings that let a host lose rows or values, and {@code standard_sql}, which makes it
 * stricter. Each host refuses a loss by itself, so an entry must carry them. ClickHouse fails an
 * entry with a setting that it does not know, so each travels as a comment before the query, with
 * the text {@code coppice_v1 NAME}. Stateless.
 */
public final class LossPermissions {
  private static final List<SettingKey<Boolean>> KEYS =
      List.of(
          ChangeKeys.COPPICE_ALLOW_ROW_LOSS,
          ChangeKeys.COPPICE_ALLOW_VALUE_LOSS,
          QueryKeys.STANDARD_SQL);

  private LossPermissions() {}

  /** Copies the permissions that some settings give or take back. */
  static void copy(Map<String, Literal> from, Map<String, Literal> to) {
    for (SettingKey<Boolean> key : KEYS) {
      if (key.in(from)) {
        to.put(key.name(), Literal.IntegerLiteral.of(1));
      } else if (from.containsKey(key.name())) {
        to.remove(key.name());
      }
    }
  }

  static Map<String, Literal> without(Map<String, Literal> settings) {
    Map<String, Literal> others = new LinkedHashMap<>(settings);
    KEYS.forEach(key -> others.remove(key.name()));
    return others;
  }

  /**
   * Moves the permissions of a SETTINGS clause to the settings of its entry, and returns the rest
   * of the statement.
   */
  public static Statement move(Statement statement, Map<String, Literal> ofEntry) {
    UnaryOperator<Map<String, Literal>> rest =
        clause -> {
          copy(clause, ofEntry);
          return without(clause);
        };
    if (statement instanceof Alter s) {
      return new Alter(s.table(), s.commands(), rest.apply(s.settings()));
    } else if (statement instanceof DeleteRows s) {
      return new DeleteRows(s.table(), s.partition(), s.where(), rest.apply(s.settings()));
    } else if (statement instanceof UpdateRows s) {
      return new UpdateRows(s.table(), s.update(), rest.apply(s.settings()));
    } else if (statement instanceof TruncateTable s) {
      return new TruncateTable(s.table(), s.ifExists(), s.sync(), rest.apply(s.settings()));
    } else if (statement instanceof Drop s) {
      return new Drop(
          s.database(),
          s.names(),
          s.ifExists(),
          s.ifEmpty(),
          s.sync(),
          rest.apply(s.settings()),
          s.kind());
    }
    return statement;
  }

  private static String comment(SettingKey<Boolean> key) {
    return "/* coppice_v1 " + key.name() + " */ ";
  }

  /** The text before the query of an entry. */
  static String comments(Map<String, Literal> settings) {
    return KEYS.stream()
        .filter(key -> key.in(settings))
        .map(LossPermissions::comment)
        .collect(Collectors.joining());
  }

  /**
   * Adds the permissions of the {@link #comments} to some settings, and returns the query behind
   * them.
   */
  static String read(String text, Map<String, Literal> settings) {
    String query = text;
    for (SettingKey<Boolean> key : KEYS) {
      if (query.startsWith(comment(key))) {
        query = query.substring(comment(key).length());
        settings.put(key.name(), Literal.IntegerLiteral.of(1));
      }
    }
    return query;
  }
}
