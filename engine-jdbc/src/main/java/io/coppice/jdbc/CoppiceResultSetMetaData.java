package io.coppice.jdbc;

import io.coppice.query.ResultColumn;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;

/** The columns of a result. They do not know the table that they came from. Immutable. */
final class CoppiceResultSetMetaData extends Unwrappable implements ResultSetMetaData {
  /** The width shown for values of any length. Some tools allocate what they are told. */
  private static final int UNBOUNDED_DISPLAY_CHARS = 40;

  private final List<ResultColumn> columns;
  private final boolean standard;

  CoppiceResultSetMetaData(List<ResultColumn> columns, boolean standard) {
    this.standard = standard;
    this.columns = columns;
  }

  private ResultColumn column(int number) throws SQLException {
    return columns.get(Errors.index("column", number, columns.size()));
  }

  private SqlType type(int number) throws SQLException {
    return SqlType.of(column(number).type(), standard);
  }

  @Override
  public int getColumnCount() {
    return columns.size();
  }

  @Override
  public String getColumnLabel(int number) throws SQLException {
    return column(number).name();
  }

  @Override
  public String getColumnName(int number) throws SQLException {
    return column(number).name();
  }

  @Override
  public int getColumnType(int number) throws SQLException {
    return type(number).code();
  }

  @Override
  public String getColumnTypeName(int number) throws SQLException {
    return column(number).type().text();
  }

  @Override
  public String getColumnClassName(int number) throws SQLException {
    return type(number).javaClass().getName();
  }

  @Override
  public int getPrecision(int number) throws SQLException {
    return type(number).precision();
  }

  @Override
  public int getScale(int number) throws SQLException {
    return type(number).scale();
  }

  @Override
  public int getColumnDisplaySize(int number) throws SQLException {
    SqlType type = type(number);
    if (type.precision() == 0 || type.precision() == Integer.MAX_VALUE) {
      return UNBOUNDED_DISPLAY_CHARS;
    }
    return switch (type.code()) {
      case Types.BOOLEAN -> "false".length();
      case Types.REAL, Types.DOUBLE -> type.precision() + "-.e-308".length();
      case Types.DECIMAL -> type.precision() + "-0.".length();
      default -> type.precision() + (type.signed() ? 1 : 0);
    };
  }

  @Override
  public int isNullable(int number) throws SQLException {
    return type(number).nullable() ? columnNullable : columnNoNulls;
  }

  @Override
  public boolean isSigned(int number) throws SQLException {
    return type(number).signed();
  }

  @Override
  public boolean isCaseSensitive(int number) throws SQLException {
    return type(number).text();
  }

  @Override
  public boolean isSearchable(int number) {
    return true;
  }

  @Override
  public boolean isAutoIncrement(int number) {
    return false;
  }

  @Override
  public boolean isCurrency(int number) {
    return false;
  }

  @Override
  public boolean isReadOnly(int number) {
    return true;
  }

  @Override
  public boolean isWritable(int number) {
    return false;
  }

  @Override
  public boolean isDefinitelyWritable(int number) {
    return false;
  }

  @Override
  public String getCatalogName(int number) {
    return "";
  }

  @Override
  public String getSchemaName(int number) {
    return "";
  }

  @Override
  public String getTableName(int number) {
    return "";
  }
}
