package io.coppice.simulation.model;

import static io.coppice.simulation.model.Action.Trait.COMBINES;
import static io.coppice.simulation.model.Action.Trait.DEFERS;
import static io.coppice.simulation.model.Action.Trait.FOLLOWS_QUEUED_ROWS;
import static io.coppice.simulation.model.Action.Trait.PAUSES;
import static io.coppice.simulation.model.Feature.CATALOG;
import static io.coppice.simulation.model.Feature.COLUMNS;
import static io.coppice.simulation.model.Feature.DEFAULTS;
import static io.coppice.simulation.model.Feature.INDEXES;
import static io.coppice.simulation.model.Feature.TTL;

import io.coppice.simulation.model.Schema.Field;
import io.coppice.simulation.model.Schema.Kind;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** The commands of ALTER that change a table's definition. */
final class SchemaActions {
  static final List<Action> ALL = all();

  private SchemaActions() {}

  private static List<Action> all() {
    return List.of(
        alter(
                "ADD COLUMN with a default",
                DEFAULTS,
                4,
                "ADD COLUMN {newColumn} {typeName} {kindName} {formula}")
            .does(SchemaActions::add),
        alter("ADD COLUMN", COLUMNS, 3, "ADD COLUMN {newColumn} {type}").does(SchemaActions::add),
        alter("DROP COLUMN", COLUMNS, 2, "DROP COLUMN {column}").does(SchemaActions::drop),
        alter("RENAME COLUMN", COLUMNS, 3, "RENAME COLUMN {column} TO {newColumn}")
            .does(SchemaActions::rename),
        alter("MODIFY a default", DEFAULTS, 3, "MODIFY COLUMN {storedColumn} DEFAULT {formula}")
            .does(change -> setFormula(change, Kind.DEFAULT)),
        alter(
                "MODIFY to MATERIALIZED",
                DEFAULTS,
                1,
                "MODIFY COLUMN {storedColumn} MATERIALIZED {formula}")
            .does(change -> setFormula(change, Kind.MATERIALIZED)),
        alter("MODIFY an ALIAS", DEFAULTS, 2, "MODIFY COLUMN {aliasColumn} ALIAS {formula}")
            .does(change -> setFormula(change, Kind.ALIAS)),
        alter("REMOVE a column's TTL", TTL, 1, "MODIFY COLUMN {expiringColumn} REMOVE TTL")
            .does(change -> setColumnTtl(change, "expiringColumn", Optional.empty())),
        alter(
                "REMOVE a default",
                DEFAULTS,
                1,
                "MODIFY COLUMN {computedColumn} REMOVE {itsKindName}")
            .does(change -> setFormula(change, Kind.DEFAULT)),
        alter("MODIFY a column's TTL", TTL, 2, "MODIFY COLUMN {valueColumn} TTL {time}")
            .does(
                change ->
                    setColumnTtl(
                        change, "valueColumn", Optional.of(Formula.parse(change.get("time"))))),
        alter("MODIFY a codec", CATALOG, 1, "MODIFY COLUMN {storedColumn} CODEC(ZSTD(1))"),
        alter(
            "MODIFY a column's setting",
            CATALOG,
            1,
            "MODIFY COLUMN {storedColumn} MODIFY SETTING min_compress_block_size = 8"),
        alter(
            "RESET a column's setting",
            CATALOG,
            1,
            "MODIFY COLUMN {storedColumn} RESET SETTING min_compress_block_size"),
        alter("MODIFY a type", COLUMNS, 3, "MODIFY COLUMN {storedColumn} {type}")
            .does(SchemaActions::convert),
        alter("MODIFY TTL", TTL, 4, "MODIFY TTL {rule}")
            .does(change -> setTtl(change, Optional.of(Schema.Ttl.parse(change.get("rule"))))),
        alter("REMOVE TTL", TTL, 1, "REMOVE TTL")
            .when(Draws::hasTtl)
            .does(change -> setTtl(change, Optional.empty())),
        alter(
            "ADD INDEX",
            INDEXES,
            3,
            "ADD INDEX {newIndexName} {column} TYPE {indexType} GRANULARITY 1"),
        alter("ADD PROJECTION", INDEXES, 2, "ADD PROJECTION {newProjectionName} ({projection})"),
        alter("DROP INDEX", INDEXES, 2, "DROP INDEX {indexName}"),
        alter("DROP PROJECTION", INDEXES, 1, "DROP PROJECTION {projectionName}"),
        alter("MATERIALIZE INDEX", INDEXES, 2, "MATERIALIZE INDEX {indexName}{inPartition}"),
        alter(
            "MATERIALIZE PROJECTION",
            INDEXES,
            2,
            "MATERIALIZE PROJECTION {projectionName}{inPartition}"),
        alter("CLEAR INDEX", INDEXES, 1, "CLEAR INDEX {indexName}{inPartition}"),
        alter("CLEAR PROJECTION", INDEXES, 1, "CLEAR PROJECTION {projectionName}{inPartition}"),
        alter("COMMENT COLUMN", CATALOG, 1, "COMMENT COLUMN {column} 'note'"),
        alter("MODIFY COMMENT", CATALOG, 1, "MODIFY COMMENT 'note'"),
        alter("ADD CONSTRAINT", CATALOG, 1, "ADD CONSTRAINT IF NOT EXISTS positive CHECK v > 0"),
        alter("DROP CONSTRAINT", CATALOG, 1, "DROP CONSTRAINT IF EXISTS positive"),
        alter("ADD STATISTICS", CATALOG, 1, "ADD STATISTICS IF NOT EXISTS v TYPE minmax"),
        alter("MODIFY ORDER BY", CATALOG, 1, "MODIFY ORDER BY k"),
        Action.command(
            "MODIFY SETTING",
            CATALOG,
            2,
            "MODIFY SETTING min_rows_for_wide_part = {wideRowsNumber}"),
        Action.command("RESET SETTING", CATALOG, 1, "RESET SETTING min_rows_for_wide_part"));
  }

  private static Action alter(String name, Feature feature, int weight, String template) {
    return Action.command(name, feature, weight, template)
        .that(COMBINES, DEFERS, PAUSES, FOLLOWS_QUEUED_ROWS);
  }

  private static void add(Change change) {
    ModelTable table = change.table();
    Field field =
        Field.parse(
            String.join(
                " ",
                change.get("newColumn"),
                change.get("type") + change.get("typeName"),
                change.get("kindName"),
                change.get("formula")));
    Impossible.unless(!table.schema.fields().containsKey(field.name()), "the column exists");
    String input = field.formula().map(Formula::column).orElse("");
    if (!input.isEmpty() && !table.schema.fields().containsKey(input) && !change.isLast()) {
      throw new Abandoned("a default reads a missing column until a later command");
    }
    table.alter(table.schema.with(field), UnaryOperator.identity());
  }

  private static void drop(Change change) {
    ModelTable table = change.table();
    String column = table.schema.field(change.get("column")).name();
    // A later command of the statement may drop what reads the column.
    Impossible.unless(
        !change.isLast()
            || table.schema.fields().keySet().stream()
                .noneMatch(other -> table.schema.reads(other, column)),
        "a default reads the column");
    table.alter(table.schema.without(column), row -> row.without(column));
    table.changeIds(id -> true, InsertId.Use::asDisturbed);
  }

  private static void rename(Change change) {
    ModelTable table = change.table();
    String from = table.schema.field(change.get("column")).name();
    String to = change.get("newColumn");
    Impossible.unless(!table.schema.fields().containsKey(to), "the column exists");
    table.alter(
        table.schema.renamed(from, to),
        row ->
            row.cells().containsKey(from)
                ? row.with(to, row.cells().get(from)).without(from)
                : row);
    // Equal rows for a new column of the former name are other rows.
    table.changeIds(id -> !id.identity().contains("#"), InsertId.Use::uncertain);
  }

  /**
   * A NULL that the new type cannot hold becomes the default. Other stored values stay as they are,
   * so the engine must refuse a type that cannot hold them.
   */
  private static void convert(Change change) {
    ModelTable table = change.table();
    Field old = table.schema.field(change.get("storedColumn"));
    Field field = new Field(old.name(), change.get("type"), old.kind(), old.formula(), old.ttl());
    Schema altered = table.schema.with(field);
    table.alter(
        altered,
        row ->
            !field.nullable() && row.cells().getOrDefault(field.name(), 0L) == Row.NULL
                ? row.with(field.name(), altered.defaultValue(row, field.name()))
                : row);
  }

  /** Only a new ALIAS changes stored values: those of the MATERIALIZED columns that read it. */
  private static void setFormula(Change change, Kind kind) {
    ModelTable table = change.table();
    Field old =
        table.schema.field(
            change.get("storedColumn") + change.get("aliasColumn") + change.get("computedColumn"));
    if ((old.kind() == Kind.ALIAS) != (kind == Kind.ALIAS)) {
      throw new Abandoned("a stored column becomes an ALIAS, or the reverse");
    }
    Optional<Formula> formula =
        Optional.of(change.get("formula")).filter(text -> !text.isEmpty()).map(Formula::parse);
    Schema altered = table.schema.with(new Field(old.name(), old.type(), kind, formula, old.ttl()));
    Impossible.unless(
        formula
            .map(Formula::column)
            .filter(input -> !input.isEmpty())
            .filter(input -> input.equals(old.name()) || table.schema.reads(input, old.name()))
            .isEmpty(),
        "the defaults form a cycle");
    boolean renews = kind == Kind.ALIAS && !formula.equals(old.formula());
    if (table.recomputedOutside.contains(old.name())
        && table.rows().anyMatch(row -> !row.active())) {
      throw new Abandoned(
          "ATTACH computes a column by its last expression, and skips those in between");
    }
    if (renews && table.rows().anyMatch(row -> !row.active())) {
      altered.fields().values().stream()
          .filter(
              field -> field.kind() == Kind.MATERIALIZED && altered.reads(field.name(), old.name()))
          .forEach(field -> table.recomputedOutside.add(field.name()));
    }
    table
        .rows()
        .flatMap(row -> KeyRows.outdated(row, table.schema, altered, change.nowSeconds()))
        .forEach(table.replacements::add);
    table.alter(altered, row -> renews ? altered.renewed(row, old.name()) : row);
    if (renews) {
      table.changeIds(id -> true, InsertId.Use::asDisturbed);
    }
  }

  private static void setColumnTtl(Change change, String placeholder, Optional<Formula> time) {
    Schema schema = change.table().schema;
    Field old = schema.field(change.get(placeholder));
    setRules(
        change, schema.with(new Field(old.name(), old.type(), old.kind(), old.formula(), time)));
  }

  private static void setTtl(Change change, Optional<Schema.Ttl> rule) {
    setRules(change, change.table().schema.withTtl(rule));
  }

  private static void setRules(Change change, Schema altered) {
    change.table().alter(altered, UnaryOperator.identity());
  }
}
