package io.coppice.language.statement;

import io.coppice.language.expression.Expression;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The text of an {@link Upsert}. Stateless. */
final class UpsertText {
  private UpsertText() {}

  static String of(Upsert upsert) {
    String table =
        upsert.table().text()
            + upsert.alias().map(alias -> " AS " + StatementText.name(alias)).orElse("");
    String settings = StatementText.settings("\nSETTINGS ", upsert.settings());
    return switch (upsert.form()) {
      case INSERT -> insert(upsert, table, settings);
      case MERGE ->
          "MERGE INTO %s USING %s%s%s%s"
              .formatted(
                  table,
                  mergeSource((Select) upsert.source()),
                  upsert.on().map(on -> " ON " + on.text()).orElse(" USING" + names(upsert.keys())),
                  upsert.cases().stream().map(UpsertText::when).collect(Collectors.joining()),
                  settings);
      case UPDATE ->
          "UPDATE %s %s FROM %s%s%s"
              .formatted(
                  table,
                  set(upsert.cases().get(0)),
                  tables((Select) upsert.source()),
                  where(upsert.on()),
                  settings);
      case DELETE ->
          "DELETE FROM %s USING %s%s%s"
              .formatted(table, tables((Select) upsert.source()), where(upsert.on()), settings);
    };
  }

  private static String insert(Upsert upsert, String table, String settings) {
    Upsert.When conflict = upsert.cases().get(0);
    boolean replaces = conflict.filling() != Upsert.Filling.LISTED;
    String head =
        "INSERT %sINTO %s%s%s\n%s"
            .formatted(
                replaces ? "OR REPLACE " : "",
                table,
                names(upsert.cases().get(1).columns()),
                settings,
                upsert.source().text(0));
    return replaces
        ? head
        : "%s\nON CONFLICT%s DO %s%s"
            .formatted(
                head,
                names(upsert.keys()),
                conflict.changesRow() ? "UPDATE " + set(conflict) : "NOTHING",
                where(conflict.condition()));
  }

  private static String tables(Select all) {
    String text = all.text(0);
    return text.substring(text.indexOf("FROM") + "FROM".length()).strip();
  }

  private static String mergeSource(Select all) {
    return all.joins().isEmpty() ? tables(all) : "(" + tables(all) + ")";
  }

  private static String where(Optional<Expression> condition) {
    return condition.map(one -> " WHERE " + one.text()).orElse("");
  }

  private static String names(List<String> columns) {
    return columns.isEmpty()
        ? ""
        : columns.stream().map(StatementText::name).collect(Collectors.joining(", ", " (", ")"));
  }

  private static String set(Upsert.When update) {
    return IntStream.range(0, update.columns().size())
        .mapToObj(
            i ->
                StatementText.name(update.columns().get(i)) + " = " + update.values().get(i).text())
        .collect(Collectors.joining(", ", "SET ", ""));
  }

  private static String when(Upsert.When one) {
    return "\nWHEN %s%s THEN %s%s"
        .formatted(
            words(one.match()),
            one.condition().map(test -> " AND " + test.text()).orElse(""),
            words(one.action()),
            values(one));
  }

  private static String values(Upsert.When one) {
    if (one.filling() != Upsert.Filling.LISTED) {
      return " " + words(one.filling());
    }
    return switch (one.action()) {
      case UPDATE -> " " + set(one);
      case INSERT ->
          one.values().isEmpty()
              ? " DEFAULT VALUES"
              : one.values().stream()
                  .map(Expression::text)
                  .collect(Collectors.joining(", ", names(one.columns()) + " VALUES (", ")"));
      case DELETE, DO_NOTHING -> "";
    };
  }

  private static String words(Enum<?> choice) {
    return choice.name().replace('_', ' ');
  }
}
