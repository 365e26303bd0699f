package io.coppice.calcite;

import java.lang.reflect.Type;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.calcite.DataContext;
import org.apache.calcite.adapter.enumerable.EnumerableConvention;
import org.apache.calcite.adapter.enumerable.EnumerableRel;
import org.apache.calcite.avatica.Meta;
import org.apache.calcite.config.CalciteConnectionConfigImpl;
import org.apache.calcite.config.CalciteConnectionProperty;
import org.apache.calcite.jdbc.CalcitePrepare;
import org.apache.calcite.plan.Context;
import org.apache.calcite.plan.RelOptCluster;
import org.apache.calcite.plan.RelOptPlanner;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.prepare.CalciteCatalogReader;
import org.apache.calcite.prepare.CalcitePrepareImpl;
import org.apache.calcite.rel.RelCollation;
import org.apache.calcite.rel.RelRoot;
import org.apache.calcite.runtime.Bindable;
import org.apache.calcite.runtime.CalciteContextException;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.validate.SqlValidator;
import org.apache.calcite.tools.Program;

/** Prepares the statements of a {@link CoppiceCalciteDriver} connection. */
final class CoppicePrepare extends CalcitePrepareImpl {
  private final boolean anyCase;

  CoppicePrepare() {
    this(false);
  }

  private CoppicePrepare(boolean anyCase) {
    this.anyCase = anyCase;
  }

  @Override
  protected CalcitePreparingStmt getPreparingStmt(
      Context context, Type elementType, CalciteCatalogReader catalog, RelOptPlanner planner) {
    RelOptCluster cluster = createCluster(planner, new FineLiterals(context.getTypeFactory()));
    EnumerableRel.Prefer prefer =
        elementType == Object[].class ? EnumerableRel.Prefer.ARRAY : EnumerableRel.Prefer.CUSTOM;
    return new Preparing(
        this, context, anyCase ? new AnyCaseNames(context) : catalog, prefer, cluster);
  }

  /** The statement checks its parameters at each execution, and closes its snapshots. */
  @Override
  public <T> CalciteSignature<T> prepareSql(
      Context context, Query<T> query, Type elementType, long maxRowCount) {
    CalciteSignature<T> plain;
    try {
      plain = super.prepareSql(context, query, elementType, maxRowCount);
    } catch (CalciteContextException e) {
      // Only a statement that is invalid as it is written gets another meaning.
      if (anyCase || choosesCase(context)) {
        throw e;
      }
      return new CoppicePrepare(true).prepareSql(context, query, elementType, maxRowCount);
    }
    if (plain.statementType == Meta.StatementType.OTHER_DDL) {
      return plain;
    }
    return new CalciteSignature<>(
        plain.sql,
        plain.parameters,
        plain.internalParameters,
        plain.rowType,
        plain.columns,
        plain.cursorFactory,
        plain.rootSchema,
        plain.getCollationList(),
        maxRowCount,
        given -> {
          DataContext values = new FineParameters(given, plain.parameters);
          Parameters.check(plain.parameters, values);
          return new ReleasingRows<>(
              () -> plain.enumerable(values),
              values,
              plain.statementType == Meta.StatementType.IS_DML);
        },
        plain.statementType);
  }

  private static boolean choosesCase(Context context) {
    return context.config() instanceof CalciteConnectionConfigImpl config
        && (config.isSet(CalciteConnectionProperty.CASE_SENSITIVE)
            || config.isSet(CalciteConnectionProperty.LEX));
  }

  private static final class Preparing extends CalcitePreparingStmt {
    Preparing(
        CoppicePrepare prepare,
        CalcitePrepare.Context context,
        CalciteCatalogReader catalog,
        EnumerableRel.Prefer prefer,
        RelOptCluster cluster) {
      super(
          prepare,
          context,
          catalog,
          context.getTypeFactory(),
          context.getRootSchema(),
          prefer,
          cluster,
          EnumerableConvention.INSTANCE,
          prepare.createConvertletTable());
    }

    @Override
    protected SqlValidator createSqlValidator(
        CatalogReader given, UnaryOperator<SqlValidator.Config> change) {
      boolean own =
          catalogReader instanceof AnyCaseNames
              && given.getSchemaPaths().equals(catalogReader.getSchemaPaths());
      return super.createSqlValidator(own ? catalogReader : given, change);
    }

    @Override
    public PreparedResult prepareSql(
        SqlNode statement,
        SqlNode original,
        Class<?> runtimeContext,
        SqlValidator validator,
        boolean validates) {
      if (catalogReader instanceof AnyCaseNames names) {
        names.respell(statement);
      }
      FineLiterals.asCasts(statement);
      return super.prepareSql(statement, original, runtimeContext, validator, validates);
    }

    @Override
    protected Program getProgram() {
      return Planning.PROGRAM;
    }

    @Override
    protected PreparedResult implement(RelRoot root) {
      if (!(root.rel instanceof EnumerableScan scan) || !root.isRefTrivial()) {
        return super.implement(root);
      }
      List<RelCollation> collations =
          root.collation.getFieldCollations().isEmpty() ? List.of() : List.of(root.collation);
      return new PreparedResultImpl(
          scan.getRowType(), parameterRowType, fieldOrigins, collations, scan, null, false) {
        @Override
        public String getCode() {
          return RelOptUtil.toString(scan);
        }

        @Override
        public Bindable<Object> getBindable(Meta.CursorFactory cursors) {
          return context -> scan.rows(StatementScans.only(), context);
        }

        @Override
        public Type getElementType() {
          return scan.getRowType().getFieldCount() == 1 ? Object.class : Object[].class;
        }
      };
    }
  }
}
