package io.coppice.jdbc;

import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.ResultColumn;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** An array on the heap. Its elements have the classes of {@code RowCursor.get}. */
final class CoppiceArray implements Array {
  private final CoppiceConnection connection;
  private final String elementType;
  private final Object[] elements;

  CoppiceArray(CoppiceConnection connection, String elementType, Object[] elements) {
    this.connection = connection;
    this.elementType = elementType;
    this.elements = elements;
  }

  @Override
  public String getBaseTypeName() {
    return elementType;
  }

  private DataType type() throws SQLException {
    return Errors.translated(() -> Parser.type(elementType));
  }

  @Override
  public int getBaseType() throws SQLException {
    return SqlType.of(type()).code();
  }

  @Override
  public Object[] getArray() {
    return elements.clone();
  }

  @Override
  public Object getArray(Map<String, Class<?>> types) throws SQLException {
    JdbcValues.requireNoTypeMap(types);
    return getArray();
  }

  @Override
  public Object[] getArray(long first, int count) throws SQLException {
    if (first < 1 || first > elements.length + 1L || count < 0) {
      throw Errors.usage(
          "can't take "
              + count
              + " elements from position "
              + first
              + " of an array of "
              + elements.length
              + "; positions count from 1");
    }
    return Arrays.copyOfRange(
        elements, (int) first - 1, (int) Math.min(elements.length, first - 1 + count));
  }

  @Override
  public Object getArray(long first, int count, Map<String, Class<?>> types) throws SQLException {
    JdbcValues.requireNoTypeMap(types);
    return getArray(first, count);
  }

  @Override
  public ResultSet getResultSet() throws SQLException {
    return getResultSet(1, elements.length);
  }

  @Override
  public ResultSet getResultSet(Map<String, Class<?>> types) throws SQLException {
    return getResultSet(1, elements.length, types);
  }

  @Override
  public ResultSet getResultSet(long first, int count) throws SQLException {
    List<List<Object>> rows = new ArrayList<>();
    for (Object element : getArray(first, count)) {
      rows.add(Arrays.asList(first + rows.size(), JdbcValues.toEngine(element, null)));
    }
    List<ResultColumn> columns =
        List.of(new ResultColumn("INDEX", PlainType.INT32), new ResultColumn("VALUE", type()));
    return connection.createStatement().show(columns, rows);
  }

  @Override
  public ResultSet getResultSet(long first, int count, Map<String, Class<?>> types)
      throws SQLException {
    JdbcValues.requireNoTypeMap(types);
    return getResultSet(first, count);
  }

  @Override
  public void free() {} // the garbage collector does

  @Override
  public String toString() {
    return Arrays.deepToString(elements);
  }
}
