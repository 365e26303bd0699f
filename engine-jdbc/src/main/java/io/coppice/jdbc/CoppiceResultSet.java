package io.coppice.jdbc;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.row.ColumnValues;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.ResultColumn;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.sql.Array;
import java.sql.Date;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.sql.Time;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.ipc.ArrowReader;

/**
 * Streams the rows of a statement. A getter converts exactly or fails, except that one of integers
 * drops a fraction with standard_sql. Confined to one thread, but any thread may close it.
 */
final class CoppiceResultSet extends ForwardOnlyResultSet {
  private final CoppiceStatement statement;
  private final ResultBatches batches;
  private final RowCursor cursor;
  private final int columnCount;
  private final long maxRows;
  private final boolean standard;
  private final SqlType[] types;
  private final Map<String, Integer> labels = new HashMap<>();
  private volatile boolean closed;
  private volatile ArrowReader arrow;
  private long rowNumber;
  private boolean onRow;
  private boolean afterLast;
  private boolean wasNull;

  /** Takes the batches over. A {@code maxRows} of 0 means all. */
  CoppiceResultSet(CoppiceStatement statement, ResultBatches batches, long maxRows) {
    this.statement = statement;
    this.batches = batches;
    this.standard = statement.connection.isStandard();
    this.maxRows = maxRows == 0 ? Long.MAX_VALUE : maxRows;
    columnCount = batches.columns.size();
    types = new SqlType[columnCount];
    cursor =
        new RowCursor(
            batches.columns.stream().map(ResultColumn::name).toList(),
            batches.columns.stream().map(ResultColumn::type).toList(),
            batches.zone,
            batches);
  }

  private void requireOpen() throws SQLException {
    if (closed) {
      throw Errors.usage("the result set is closed");
    }
  }

  @Override
  public boolean next() throws SQLException {
    onRow = false;
    requireOpen();
    if (arrow != null) {
      throw Errors.usage(
          "the rows of this result set are being read as Arrow, so next() cannot read them"
              + " too; run the query again");
    }
    try {
      onRow = rowNumber < maxRows && cursor.next();
    } catch (IOException | RuntimeException | Error e) {
      throw Errors.of(e);
    }
    if (onRow) {
      rowNumber++;
    } else {
      afterLast = true;
    }
    return onRow;
  }

  /** Whether a column of the current row is NULL, which {@link #wasNull} repeats. */
  private boolean isNull(int column) throws SQLException {
    if (!onRow) {
      requireOpen();
      throw Errors.usage("there is no current row: next() has not returned true");
    }
    wasNull = cursor.isNull(Errors.index("column", column, columnCount));
    return wasNull;
  }

  private SqlType type(int column) throws SQLException {
    int index = Errors.index("column", column, columnCount);
    if (types[index] == null) {
      types[index] = SqlType.of(cursor.type(index), standard);
    }
    return types[index];
  }

  private <T> T get(int column, Class<T> type) throws SQLException {
    try {
      return isNull(column) ? null : cursor.get(column - 1, type);
    } catch (RuntimeException | Error e) {
      throw Errors.of(e);
    }
  }

  @Override
  public boolean wasNull() throws SQLException {
    requireOpen();
    return wasNull;
  }

  /** An equal name counts first, and then one that differs in case. */
  @Override
  public int findColumn(String label) throws SQLException {
    Integer known = labels.get(label);
    if (known != null) {
      return known;
    }
    List<String> names = cursor.names();
    int index = label == null ? -1 : names.indexOf(label);
    for (int i = 0; index < 0 && i < columnCount; i++) {
      index = names.get(i).equalsIgnoreCase(label) ? i : -1;
    }
    if (index < 0) {
      throw Errors.of(
          ErrorCode.THERE_IS_NO_COLUMN, "there is no column " + label + " among " + names, null);
    }
    labels.put(label, index + 1);
    return index + 1;
  }

  // Numbers

  @Override
  public long getLong(int column) throws SQLException {
    try {
      return isNull(column)
          ? 0
          : standard && hasFraction(column) ? wholePart(column) : cursor.getLong(column - 1);
    } catch (RuntimeException | Error e) {
      throw Errors.of(e);
    }
  }

  private boolean hasFraction(int column) throws SQLException {
    int code = type(column).code();
    return code == Types.DOUBLE || code == Types.REAL || code == Types.DECIMAL;
  }

  private long wholePart(int column) throws SQLException {
    Number number = (Number) get(column, Object.class);
    if (Double.isFinite(number.doubleValue())) {
      BigInteger whole =
          (number instanceof BigDecimal exact ? exact : new BigDecimal(number.doubleValue()))
              .toBigInteger();
      if (whole.bitLength() < Long.SIZE) {
        return whole.longValue();
      }
    }
    return cursor.getLong(column - 1); // it words the error
  }

  // Where a value does not fit, the conversion to the wrapper's class words the error.

  @Override
  public int getInt(int column) throws SQLException {
    long value = getLong(column);
    return value == (int) value ? (int) value : get(column, Integer.class);
  }

  @Override
  public short getShort(int column) throws SQLException {
    long value = getLong(column);
    return value == (short) value ? (short) value : get(column, Short.class);
  }

  @Override
  public byte getByte(int column) throws SQLException {
    long value = getLong(column);
    return value == (byte) value ? (byte) value : get(column, Byte.class);
  }

  @Override
  public boolean getBoolean(int column) throws SQLException {
    return !isNull(column) && get(column, Boolean.class);
  }

  @Override
  public double getDouble(int column) throws SQLException {
    try {
      return isNull(column) ? 0 : cursor.getDouble(column - 1);
    } catch (RuntimeException | Error e) {
      throw Errors.of(e);
    }
  }

  @Override
  public float getFloat(int column) throws SQLException {
    return isNull(column) ? 0 : get(column, Float.class);
  }

  @Override
  public BigDecimal getBigDecimal(int column) throws SQLException {
    return get(column, BigDecimal.class);
  }

  @Deprecated
  @Override
  public BigDecimal getBigDecimal(int column, int scale) throws SQLException {
    return isNull(column) ? null : getBigDecimal(column).setScale(scale, RoundingMode.HALF_UP);
  }

  // Strings

  @Override
  public String getString(int column) throws SQLException {
    try {
      return isNull(column) ? null : cursor.getString(column - 1);
    } catch (RuntimeException | Error e) {
      throw Errors.of(e);
    }
  }

  @Override
  public String getNString(int column) throws SQLException {
    return getString(column);
  }

  @Override
  public byte[] getBytes(int column) throws SQLException {
    return get(column, byte[].class);
  }

  @Override
  public InputStream getBinaryStream(int column) throws SQLException {
    return isNull(column) ? null : new ByteArrayInputStream(getBytes(column));
  }

  @Override
  public InputStream getAsciiStream(int column) throws SQLException {
    return getBinaryStream(column);
  }

  @Override
  public Reader getCharacterStream(int column) throws SQLException {
    return isNull(column) ? null : new java.io.StringReader(getString(column));
  }

  @Override
  public Reader getNCharacterStream(int column) throws SQLException {
    return getCharacterStream(column);
  }

  // Times. A DateTime is an instant, so a calendar matters only for its day and its time of day.

  /** Whether a column has instants, or texts that may be times. */
  private boolean isInstant(int column) throws SQLException {
    return type(column).code() == Types.TIMESTAMP || isText(column);
  }

  private boolean isText(int column) throws SQLException {
    DataType type = type(column).type().bare();
    return type.isStringOrFixedString();
  }

  private boolean isWithoutZone(int column) throws SQLException {
    return type(column).type().bare().isWithoutZone();
  }

  private ZonedDateTime local(int column, Calendar calendar) throws SQLException {
    if (isWithoutZone(column)) {
      return get(column, LocalDateTime.class)
          .atZone(JdbcValues.zone(calendar))
          .withLaterOffsetAtOverlap();
    }
    return isText(column)
        ? JdbcValues.parse(getString(column).replace("\0", ""), calendar)
        : get(column, Instant.class).atZone(JdbcValues.zone(calendar));
  }

  @Override
  public Timestamp getTimestamp(int column) throws SQLException {
    return getTimestamp(column, null);
  }

  @Override
  public Timestamp getTimestamp(int column, Calendar calendar) throws SQLException {
    if (isNull(column)) {
      return null;
    }
    if (type(column).code() == Types.DATE) {
      return new Timestamp(getDate(column, calendar).getTime());
    }
    if (calendar == null && isWithoutZone(column)) {
      return Timestamp.valueOf(get(column, LocalDateTime.class));
    }
    return Timestamp.from(
        isText(column) || isWithoutZone(column)
            ? local(column, calendar).toInstant()
            : get(column, Instant.class));
  }

  @Override
  public Date getDate(int column) throws SQLException {
    return getDate(column, null);
  }

  @Override
  public Date getDate(int column, Calendar calendar) throws SQLException {
    if (isNull(column)) {
      return null;
    }
    return JdbcValues.date(
        isInstant(column) ? local(column, calendar).toLocalDate() : get(column, LocalDate.class),
        calendar);
  }

  @Override
  public Time getTime(int column) throws SQLException {
    return getTime(column, null);
  }

  @Override
  public Time getTime(int column, Calendar calendar) throws SQLException {
    if (isNull(column)) {
      return null;
    }
    return JdbcValues.time(
        isInstant(column) ? local(column, calendar).toLocalTime() : get(column, LocalTime.class),
        calendar);
  }

  // Objects

  @Override
  public Array getArray(int column) throws SQLException {
    if (isNull(column)) {
      return null;
    }
    if (!(type(column).type().bare() instanceof DataType.ArrayType array)) {
      throw Errors.of(
          ErrorCode.CANNOT_CONVERT_TYPE,
          "column " + column + " is not an array; read it with getObject",
          null);
    }
    Class<?> element = ColumnValues.of(array.element(), batches.zone).javaClass();
    return new CoppiceArray(
        statement.connection, array.element().text(), (Object[]) get(column, element.arrayType()));
  }

  @Override
  public Object getObject(int column) throws SQLException {
    return switch (type(column).code()) {
      case Types.DATE -> getDate(column);
      case Types.TIME -> getTime(column);
      case Types.TIMESTAMP -> getTimestamp(column);
      case Types.ARRAY -> getArray(column);
      default -> get(column, Object.class);
    };
  }

  @Override
  public Object getObject(int column, Map<String, Class<?>> userTypes) throws SQLException {
    JdbcValues.requireNoTypeMap(userTypes);
    return getObject(column);
  }

  @Override
  public <T> T getObject(int column, Class<T> type) throws SQLException {
    if (type == null) {
      throw Errors.usage("the class is null");
    } else if (type == Object.class) {
      return type.cast(getObject(column));
    } else if (type == Timestamp.class || type == java.util.Date.class) {
      return type.cast(getTimestamp(column));
    } else if (type == Date.class) {
      return type.cast(getDate(column));
    } else if (type == Time.class) {
      return type.cast(getTime(column));
    }
    return type == Array.class ? type.cast(getArray(column)) : get(column, type);
  }

  /** Also to an {@link ArrowReader} of all rows, before the first call of {@link #next}. */
  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    if (type != ArrowReader.class) {
      return super.unwrap(type);
    }
    requireOpen();
    if (rowNumber > 0) {
      throw Errors.usage(
          "a result set can be read as Arrow only before the first call of next(); run the"
              + " query again");
    }
    if (arrow == null) {
      arrow = new ResultArrowReader(batches, maxRows, statement.connection.engine().allocator());
    }
    return type.cast(arrow);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return type == ArrowReader.class || super.isWrapperFor(type);
  }

  // Position and properties

  @Override
  public boolean isBeforeFirst() throws SQLException {
    requireOpen();
    return rowNumber == 0 && !batches.empty;
  }

  @Override
  public boolean isFirst() throws SQLException {
    return getRow() == 1;
  }

  @Override
  public boolean isAfterLast() throws SQLException {
    requireOpen();
    return afterLast && rowNumber > 0;
  }

  @Override
  public int getRow() throws SQLException {
    requireOpen();
    return onRow ? CoppiceStatement.narrowed(rowNumber) : 0;
  }

  @Override
  public ResultSetMetaData getMetaData() {
    return new CoppiceResultSetMetaData(batches.columns, standard);
  }

  @Override
  public Statement getStatement() {
    return statement;
  }

  @Override
  public SQLWarning getWarnings() throws SQLException {
    requireOpen();
    return statement.warnings.first();
  }

  @Override
  public void clearWarnings() throws SQLException {
    requireOpen();
    statement.warnings.clear();
  }

  @Override
  public void setFetchDirection(int direction) throws SQLException {
    statement.setFetchDirection(direction);
  }

  @Override
  public int getFetchDirection() {
    return FETCH_FORWARD;
  }

  @Override
  public void setFetchSize(int rows) throws SQLException {
    statement.setFetchSize(rows);
  }

  @Override
  public int getFetchSize() throws SQLException {
    return statement.getFetchSize();
  }

  @Override
  public int getType() {
    return TYPE_FORWARD_ONLY;
  }

  @Override
  public int getConcurrency() {
    return CONCUR_READ_ONLY;
  }

  @Override
  public int getHoldability() {
    return HOLD_CURSORS_OVER_COMMIT;
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  @Override
  public void close() throws SQLException {
    closed = true;
    onRow = false;
    try (ArrowReader reader = arrow) {
      cursor.close();
    } catch (IOException | RuntimeException | Error e) {
      throw Errors.of(e);
    }
    statement.resultClosed(this);
  }
}
