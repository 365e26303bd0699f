package io.coppice.spark;

import io.coppice.calcite.CoppiceSchema;
import io.coppice.engine.Engine;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TimeZone;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.calcite.jdbc.CalciteConnection;
import org.apache.calcite.schema.SchemaPlus;
import org.apache.calcite.schema.impl.ScalarFunctionImpl;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.CatalystTypeConverters;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.MapData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;

/** A query engine that reads a {@link DrawnTable} as {@code t}. */
interface Route extends AutoCloseable {
  Dialect dialect();

  /** The rows of a query, in the engine's Java classes. */
  List<List<?>> rows(String sql, List<Object> parameters) throws IOException, SQLException;

  @Override
  default void close() throws SQLException {}

  /** Coppice's own SQL. */
  record OfCoppice(Engine engine, boolean finalRows) implements Route {
    @Override
    public Dialect dialect() {
      return Dialect.COPPICE;
    }

    @Override
    public List<List<?>> rows(String sql, List<Object> parameters) throws IOException {
      try (QueryResult result =
              new Session(engine).execute(sql + (finalRows ? " SETTINGS final = 1" : ""));
          RowCursor rows = result.rows()) {
        return all(rows);
      }
    }

    static List<List<?>> all(RowCursor rows) throws IOException {
      List<List<?>> all = new ArrayList<>();
      while (rows.next()) {
        all.add(IntStream.range(0, rows.names().size()).mapToObj(rows::get).toList());
      }
      return all;
    }
  }

  /** One of Calcite's drivers. A timestamp comes as its milliseconds, and a date as its days. */
  record OfCalcite(Connection connection) implements Route {
    /**
     * JDBC converts the elements of an array by the JVM's zone, so a test takes them as they are.
     */
    public static Object unconverted(Object value) {
      return new Unconverted(value);
    }

    private record Unconverted(Object value) {}

    static OfCalcite open(String url, CoppiceSchema schema, ZoneId zone) throws SQLException {
      Properties properties = new Properties();
      properties.setProperty("timeZone", zone.getId());
      Connection connection = DriverManager.getConnection(url, properties);
      SchemaPlus root = connection.unwrap(CalciteConnection.class).getRootSchema();
      root.add("db", schema);
      root.add("unconverted", ScalarFunctionImpl.create(OfCalcite.class, "unconverted"));
      connection.setSchema("db");
      return new OfCalcite(connection);
    }

    @Override
    public Dialect dialect() {
      return Dialect.CALCITE;
    }

    private static Calendar utc() {
      return Calendar.getInstance(TimeZone.getTimeZone("UTC"), Locale.ROOT);
    }

    @Override
    public List<List<?>> rows(String sql, List<Object> parameters) throws SQLException {
      List<List<?>> all = new ArrayList<>();
      try (PreparedStatement statement = connection.prepareStatement(sql)) {
        for (int i = 0; i < parameters.size(); i++) {
          if (parameters.get(i) instanceof Timestamp time) {
            statement.setTimestamp(i + 1, time, utc());
          } else {
            statement.setObject(i + 1, parameters.get(i));
          }
        }
        for (ResultSet result = statement.execute() ? statement.getResultSet() : null;
            result != null && result.next(); ) {
          List<Object> row = new ArrayList<>();
          for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
            row.add(value(result, i));
          }
          all.add(row);
        }
      }
      return all;
    }

    private static Object value(ResultSet result, int column) throws SQLException {
      Object value = result.getObject(column);
      if (value instanceof Timestamp time) {
        // Avatica makes a Timestamp in the JVM's zone, which moves the hour that this zone skips.
        return result.getMetaData().getColumnType(column) == Types.TIMESTAMP
            ? result.getLong(column)
            : time.getTime();
      } else if (value instanceof java.sql.Date) {
        return LocalDate.parse(result.getString(column));
      }
      return value instanceof Unconverted inside ? inside.value : value;
    }

    @Override
    public void close() throws SQLException {
      connection.close();
    }
  }

  /** Spark SQL. Strings come as their bytes, which need not be UTF-8. */
  record OfSpark(SparkSession spark) implements Route {
    @Override
    public Dialect dialect() {
      return Dialect.SPARK;
    }

    @Override
    public List<List<?>> rows(String sql, List<Object> parameters) {
      Dataset<Row> rows = spark.sql(sql);
      return Stream.of(rows.queryExecution().executedPlan().executeCollect())
          .<List<?>>map(row -> fields(rows.schema(), row))
          .toList();
    }

    private static List<?> fields(StructType type, InternalRow row) {
      return IntStream.range(0, type.size())
          .mapToObj(i -> value(type.fields()[i].dataType(), row, i))
          .toList();
    }

    private static List<?> elements(DataType type, ArrayData array) {
      return IntStream.range(0, array.numElements()).mapToObj(i -> value(type, array, i)).toList();
    }

    private static Object value(DataType type, SpecializedGetters from, int index) {
      Object value = from.isNullAt(index) ? null : from.get(index, type);
      if (value instanceof InternalRow row) {
        return fields((StructType) type, row);
      } else if (value instanceof ArrayData array) {
        return elements(((ArrayType) type).elementType(), array);
      } else if (value instanceof MapData map && type instanceof MapType types) {
        List<?> keys = elements(types.keyType(), map.keyArray());
        List<?> values = elements(types.valueType(), map.valueArray());
        Map<Object, Object> entries = new HashMap<>();
        IntStream.range(0, keys.size()).forEach(i -> entries.put(keys.get(i), values.get(i)));
        return entries;
      }
      return value instanceof UTF8String
          ? value
          : CatalystTypeConverters.convertToScala(value, type);
    }
  }
}
