package io.coppice.calcite;

import com.google.common.base.Suppliers;
import com.google.common.collect.ImmutableList;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.calcite.adapter.java.AbstractQueryableTable;
import org.apache.calcite.linq4j.QueryProvider;
import org.apache.calcite.linq4j.Queryable;
import org.apache.calcite.plan.RelOptCluster;
import org.apache.calcite.plan.RelOptTable;
import org.apache.calcite.prepare.Prepare;
import org.apache.calcite.rel.RelCollation;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.TableModify;
import org.apache.calcite.rel.metadata.BuiltInMetadata;
import org.apache.calcite.rel.metadata.RelMetadataQuery;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.schema.ModifiableTable;
import org.apache.calcite.schema.SchemaPlus;
import org.apache.calcite.schema.Statistic;
import org.apache.calcite.schema.TranslatableTable;
import org.apache.calcite.sql2rel.InitializerExpressionFactory;

/** A MergeTree table as one statement sees it. Its definition is read when it is first needed. */
final class CoppiceTable extends AbstractQueryableTable
    implements TranslatableTable, ModifiableTable, BuiltInMetadata.Collation.Handler {
  private final Database database;
  private final String name;
  private final SchemaOptions options;
  private final Supplier<TableScan> scan;
  private final Supplier<TableScan> estimate;
  private final Supplier<List<ColumnDefinition>> columns;
  private final Map<List<Filter>, Long> rowsAfterPruning = new ConcurrentHashMap<>();

  CoppiceTable(Database database, String name, SchemaOptions options) {
    super(Object[].class);
    this.database = database;
    this.name = name;
    this.options = options;
    boolean finalRows = options.finalRows();
    this.scan = Suppliers.memoize(() -> database.scan(name).finalRows(finalRows));
    this.estimate = Suppliers.memoize(() -> database.estimate(name).finalRows(finalRows).select());
    this.columns = Suppliers.memoize(() -> scan().selectable());
  }

  Database database() {
    return database;
  }

  String name() {
    return name;
  }

  SchemaOptions options() {
    return options;
  }

  TypeMapping mapping(ColumnDefinition column, RelDataTypeFactory types) {
    return TypeMapping.of(column.type(), options.fineTimes(), types);
  }

  /** Whether a column has times that keep all their digits only in the wide form. */
  boolean isFine(ColumnDefinition column) {
    return options.fineTimes() == FineTimes.EXACT && column.type().contains(WideTime::isFine);
  }

  TableScan scan() {
    return scan.get();
  }

  List<ColumnDefinition> columns() {
    return columns.get();
  }

  /** The rows of the granules that some filters leave. */
  long rowsAfterPruning(List<Filter> filters) {
    return rowsAfterPruning.computeIfAbsent(
        filters,
        all -> {
          try (ScanPlan plan = estimate.get().filter(new Filter.And(all)).plan()) {
            return plan.estimatedRows();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  @Override
  public RelDataType getRowType(RelDataTypeFactory types) {
    RelDataTypeFactory.Builder row = types.builder();
    columns().forEach(column -> row.add(column.name(), mapping(column, types).type()));
    return row.build();
  }

  /**
   * No key and no collation: a primary key is not unique, and rows are sorted only within a part.
   * At least one row, because Calcite may keep a plan while rows are inserted.
   */
  @Override
  public Statistic getStatistic() {
    return new Statistic() {
      @Override
      public Double getRowCount() {
        return (double) Math.max(1, rowsAfterPruning(List.of()));
      }

      @Override
      public List<RelCollation> getCollations() {
        return List.of();
      }
    };
  }

  /** A scan is sorted if it merges the parts. */
  @Override
  public ImmutableList<RelCollation> collations(RelNode scan, RelMetadataQuery metadata) {
    return scan instanceof CoppiceScan ours && ours.request().sorted()
        ? ImmutableList.of(ours.keyOrder())
        : ImmutableList.of();
  }

  @Override
  public RelNode toRel(RelOptTable.ToRelContext context, RelOptTable table) {
    return CoppiceScan.of(context.getCluster(), table, ScanRequest.all(this));
  }

  @Override
  public <T> Queryable<T> asQueryable(QueryProvider provider, SchemaPlus schema, String tableName) {
    throw new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "table " + name + " cannot be read as a Queryable; read it with SQL or RelBuilder");
  }

  @Override
  public Collection<?> getModifiableCollection() {
    throw onlyInsert();
  }

  EngineException onlyInsert() {
    return new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "Calcite can only INSERT into table "
            + name
            + "; update and delete rows through a connection of Coppice's own JDBC driver, or"
            + " a Session");
  }

  @Override
  public TableModify toModificationRel(
      RelOptCluster cluster,
      RelOptTable table,
      Prepare.CatalogReader catalog,
      RelNode input,
      TableModify.Operation operation,
      List<String> updated,
      List<RexNode> values,
      boolean flattened) {
    if (operation != TableModify.Operation.INSERT) {
      throw onlyInsert();
    }
    return CoppiceInsert.of(table, catalog, input);
  }

  @Override
  public <C> C unwrap(Class<C> wanted) {
    return wanted == InitializerExpressionFactory.class
        ? wanted.cast(new ColumnDefaults(columns()))
        : super.unwrap(wanted);
  }
}
