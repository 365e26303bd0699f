package io.coppice.jdbc;

import java.io.InputStream;
import java.io.Reader;
import java.math.BigDecimal;
import java.net.URL;
import java.sql.Array;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Date;
import java.sql.JDBCType;
import java.sql.NClob;
import java.sql.PreparedStatement;
import java.sql.Ref;
import java.sql.RowId;
import java.sql.SQLException;
import java.sql.SQLType;
import java.sql.SQLXML;
import java.sql.Time;
import java.sql.Timestamp;
import java.sql.Types;
import java.util.Calendar;
import java.util.OptionalInt;

/** The setters of a prepared statement. A value's class decides its type; SQL types are ignored. */
abstract class ParameterSetters extends CoppiceStatement implements PreparedStatement {
  ParameterSetters(CoppiceConnection connection) {
    super(connection);
  }

  /** Sets a parameter, counted from 1, to a value as the engine takes it. */
  abstract void set(int index, Object value) throws SQLException;

  private void setAs(int index, Object value, int sqlType, OptionalInt scale) throws SQLException {
    setObject(
        index, connection.isStandard() ? TargetTypes.converted(value, sqlType, scale) : value);
  }

  private static int code(SQLType type) {
    return type instanceof JDBCType known ? known.getVendorTypeNumber() : Types.OTHER;
  }

  @Override
  public final void setObject(int index, Object value, SQLType type) throws SQLException {
    setObject(index, value, code(type));
  }

  @Override
  public final void setObject(int index, Object value, SQLType type, int scale)
      throws SQLException {
    setObject(index, value, code(type), scale);
  }

  @Override
  public final void setNull(int index, int sqlType) throws SQLException {
    set(index, null);
  }

  @Override
  public final void setBoolean(int index, boolean value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setByte(int index, byte value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setShort(int index, short value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setInt(int index, int value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setLong(int index, long value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setFloat(int index, float value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setDouble(int index, double value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setBigDecimal(int index, BigDecimal value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setString(int index, String value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setBytes(int index, byte[] value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setDate(int index, Date value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setTime(int index, Time value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setTimestamp(int index, Timestamp value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setAsciiStream(int index, InputStream value, int length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Deprecated
  @Override
  public final void setUnicodeStream(int index, InputStream value, int length) throws SQLException {
    throw Errors.unsupported("setUnicodeStream()");
  }

  @Override
  public final void setBinaryStream(int index, InputStream value, int length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setObject(int index, Object value, int sqlType) throws SQLException {
    setAs(index, value, sqlType, OptionalInt.empty());
  }

  @Override
  public final void setObject(int index, Object value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setCharacterStream(int index, Reader value, int length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setRef(int index, Ref value) throws SQLException {
    throw Errors.unsupported("setRef()");
  }

  @Override
  public final void setBlob(int index, Blob value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setClob(int index, Clob value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setArray(int index, Array value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setDate(int index, Date value, Calendar calendar) throws SQLException {
    set(index, JdbcValues.toEngine(value, calendar));
  }

  @Override
  public final void setTime(int index, Time value, Calendar calendar) throws SQLException {
    set(index, JdbcValues.toEngine(value, calendar));
  }

  @Override
  public final void setTimestamp(int index, Timestamp value, Calendar calendar)
      throws SQLException {
    set(index, JdbcValues.toEngine(value, calendar));
  }

  @Override
  public final void setNull(int index, int sqlType, String typeName) throws SQLException {
    set(index, null);
  }

  @Override
  public final void setURL(int index, URL value) throws SQLException {
    set(index, value == null ? null : value.toString());
  }

  @Override
  public final void setRowId(int index, RowId value) throws SQLException {
    throw Errors.unsupported("setRowId()");
  }

  @Override
  public final void setNString(int index, String value) throws SQLException {
    set(index, value);
  }

  @Override
  public final void setNCharacterStream(int index, Reader value, long length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setNClob(int index, NClob value) throws SQLException {
    set(index, JdbcValues.toEngine(value, null));
  }

  @Override
  public final void setClob(int index, Reader value, long length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setBlob(int index, InputStream value, long length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setNClob(int index, Reader value, long length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setSQLXML(int index, SQLXML value) throws SQLException {
    throw Errors.unsupported("setSQLXML()");
  }

  @Override
  public final void setObject(int index, Object value, int sqlType, int scale) throws SQLException {
    setAs(index, value, sqlType, OptionalInt.of(scale));
  }

  @Override
  public final void setAsciiStream(int index, InputStream value, long length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setBinaryStream(int index, InputStream value, long length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setCharacterStream(int index, Reader value, long length) throws SQLException {
    set(index, JdbcValues.read(value, length));
  }

  @Override
  public final void setAsciiStream(int index, InputStream value) throws SQLException {
    set(index, JdbcValues.read(value, JdbcValues.TO_THE_END));
  }

  @Override
  public final void setBinaryStream(int index, InputStream value) throws SQLException {
    set(index, JdbcValues.read(value, JdbcValues.TO_THE_END));
  }

  @Override
  public final void setCharacterStream(int index, Reader value) throws SQLException {
    set(index, JdbcValues.read(value, JdbcValues.TO_THE_END));
  }

  @Override
  public final void setNCharacterStream(int index, Reader value) throws SQLException {
    set(index, JdbcValues.read(value, JdbcValues.TO_THE_END));
  }

  @Override
  public final void setClob(int index, Reader value) throws SQLException {
    set(index, JdbcValues.read(value, JdbcValues.TO_THE_END));
  }

  @Override
  public final void setBlob(int index, InputStream value) throws SQLException {
    set(index, JdbcValues.read(value, JdbcValues.TO_THE_END));
  }

  @Override
  public final void setNClob(int index, Reader value) throws SQLException {
    set(index, JdbcValues.read(value, JdbcValues.TO_THE_END));
  }
}
