package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.table.TranslationBasis;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Statement;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.analyze.ExpectedTables;
import io.coppice.query.context.Context;
import java.util.regex.Pattern;

/**
 * The types of the columns that the queries of a statement ON CLUSTER read. The translation casts
 * to the initiator's types, which could cut another host's values. Each column is a word of the
 * {@link TranslationBasis}: {@code q}, the hash of its name, {@code x} and that of its type.
 * Stateless.
 */
public final class ReadTypes {
  private ReadTypes() {}

  /** The words for a translation, each behind a space. */
  static String of(Context context, Statement bound) {
    String text = bound.text();
    if (!text.contains("CAST(") && !text.contains("accurateCast")) {
      return "";
    }
    StringBuilder words = new StringBuilder();
    for (TableVersion table :
        ExpectedTables.in(context.snapshot().get().catalog(), context, bound)) {
      for (ColumnDefinition column : table.columns()) {
        if (mentions(text, column.name()) && !isRedefined(context, bound, table)) {
          words.append(name(table, column)).append(type(column));
        }
      }
    }
    return words.toString();
  }

  static boolean mentions(String text, String column) {
    return Pattern.compile(
            "(?<!\\w)" + Pattern.quote(Identifiers.backQuoteIfNeeded(column)) + "(?!\\w)")
        .matcher(text)
        .find();
  }

  /** A host changes the definition before it runs the queries. */
  private static boolean isRedefined(Context context, Statement bound, TableVersion table) {
    return bound instanceof Alter alter
        && alter.table().in(context.database()).equals(table.name())
        && alter.commands().stream().anyMatch(Alter.ModifyColumn.class::isInstance);
  }

  private static String name(TableVersion table, ColumnDefinition column) {
    return " "
        + TranslationBasis.OF_QUERY
        + TranslationBasis.hashOf(table.name().text() + " " + column.name())
        + "x";
  }

  private static String type(ColumnDefinition column) {
    return TranslationBasis.hashOf(column.type().bare().text());
  }

  /** Throws if this host has such a column with another type. */
  public static void require(Context context, Statement statement) {
    String basis = ChangeKeys.COPPICE_TRANSLATION_BASIS.in(context.settings());
    if (!basis.contains(TranslationBasis.OF_QUERY)) {
      return;
    }
    CatalogVersion catalog = context.engine().snapshots().catalog();
    for (TableVersion table : ExpectedTables.in(catalog, context, statement)) {
      for (ColumnDefinition column : table.columns()) {
        String name = name(table, column);
        if (basis.contains(name) && !basis.contains(name + type(column))) {
          throw EngineException.of(
              ErrorCode.INCOMPATIBLE_COLUMNS,
              "column %s of table %s has one type on this server, and another on"
                  + " the initiator, where the statement was checked; send the statement to this"
                  + " server instead, or set %s = 1 to accept wrong values",
              column.name(),
              table.name().text(),
              ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
        }
      }
    }
  }
}
