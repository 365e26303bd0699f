package io.coppice.jdbc.hibernate;

import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.query.sqm.BinaryArithmeticOperator;
import org.hibernate.sql.ast.spi.StandardSqlAstTranslator;
import org.hibernate.sql.ast.tree.AbstractUpdateOrDeleteStatement;
import org.hibernate.sql.ast.tree.Statement;
import org.hibernate.sql.ast.tree.delete.DeleteStatement;
import org.hibernate.sql.ast.tree.expression.BinaryArithmeticExpression;
import org.hibernate.sql.ast.tree.expression.Expression;
import org.hibernate.sql.ast.tree.insert.InsertSelectStatement;
import org.hibernate.sql.ast.tree.predicate.LikePredicate;
import org.hibernate.sql.ast.tree.predicate.Predicate;
import org.hibernate.sql.ast.tree.select.QueryPart;
import org.hibernate.sql.ast.tree.select.QuerySpec;
import org.hibernate.sql.ast.tree.select.SelectStatement;
import org.hibernate.sql.ast.tree.update.UpdateStatement;
import org.hibernate.sql.exec.spi.JdbcOperation;

/** Writes one statement of Hibernate so that it has the meaning of standard SQL. */
final class StatementTranslator<T extends JdbcOperation> extends StandardSqlAstTranslator<T> {
  /** Without the first, an outer join would find entities whose id is 0. */
  private static final String SETTINGS =
      " settings join_use_nulls = 1, cast_keep_nullable = 1, union_default_mode = 'DISTINCT',"
          + " intersect_default_mode = 'DISTINCT', except_default_mode = 'DISTINCT'";

  private final boolean computes;

  StatementTranslator(SessionFactoryImplementor factory, Statement statement) {
    super(factory, statement);
    computes =
        statement instanceof SelectStatement
            || statement instanceof UpdateStatement
            || statement instanceof DeleteStatement
            || statement instanceof InsertSelectStatement insert
                && insert.getSourceSelectStatement() != null;
  }

  @Override
  public String getSql() {
    return computes ? super.getSql() + SETTINGS : super.getSql();
  }

  @Override
  public void visitOffsetFetchClause(QueryPart query) {
    if (!isRowNumberingCurrentQueryPart()) {
      renderLimitOffsetClause(query);
    }
  }

  @Override
  protected void visitForUpdateClause(QuerySpec query) {
    if (query.isRoot()
        && getLockOptions() != null
        && getLockOptions().getLockMode().isPessimistic()) {
      throw new UnsupportedOperationException(
          "Coppice does not lock rows, so pessimistic locking is not supported; use an"
              + " attribute with @Version instead");
    }
  }

  @Override
  protected void visitDeleteStatementOnly(DeleteStatement delete) {
    super.visitDeleteStatementOnly(delete);
    requireWhere(delete);
  }

  @Override
  protected void visitUpdateStatementOnly(UpdateStatement update) {
    super.visitUpdateStatementOnly(update);
    requireWhere(update);
  }

  /** The joins of a statement have become a WHERE. */
  private void requireWhere(AbstractUpdateOrDeleteStatement change) {
    Predicate written = change.getRestriction();
    if ((written == null || written.isEmpty())
        && !hasNonTrivialFromClause(change.getFromClause())) {
      appendSql(" where 1");
    }
  }

  /** In HQL a backslash escapes nothing, unless ESCAPE names it. */
  @Override
  protected void renderLikePredicate(LikePredicate like) {
    if (like.getEscapeCharacter() != null) {
      super.renderLikePredicate(like);
      return;
    }
    appendSql("replaceAll(");
    like.getPattern().accept(this);
    appendSql(", '\\\\', '\\\\\\\\')");
  }

  /** The quotient of integers is an integer. */
  @Override
  public void visitBinaryArithmeticExpression(BinaryArithmeticExpression expression) {
    BinaryArithmeticOperator operator = expression.getOperator();
    if ((operator != BinaryArithmeticOperator.DIVIDE
            && operator != BinaryArithmeticOperator.DIVIDE_PORTABLE)
        || !isInteger(expression.getLeftHandOperand())
        || !isInteger(expression.getRightHandOperand())) {
      super.visitBinaryArithmeticExpression(expression);
      return;
    }
    appendSql("intDiv(");
    expression.getLeftHandOperand().accept(this);
    appendSql(", ");
    expression.getRightHandOperand().accept(this);
    appendSql(')');
  }

  private static boolean isInteger(Expression operand) {
    return operand.getExpressionType() != null
        && operand.getExpressionType().getSingleJdbcMapping().getJdbcType().isInteger();
  }
}
