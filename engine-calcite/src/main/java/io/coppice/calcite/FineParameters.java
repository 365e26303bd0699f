package io.coppice.calcite;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;
import org.apache.calcite.DataContext;
import org.apache.calcite.adapter.java.JavaTypeFactory;
import org.apache.calcite.avatica.AvaticaParameter;
import org.apache.calcite.avatica.ColumnMetaData;
import org.apache.calcite.avatica.remote.TypedValue;
import org.apache.calcite.jdbc.CalciteConnection;
import org.apache.calcite.linq4j.QueryProvider;
import org.apache.calcite.schema.SchemaPlus;

/**
 * The values of a statement's parameters, of which timestamps keep their nanoseconds. Calcite's
 * JDBC classes cut a {@link Timestamp} to milliseconds, and cannot be extended. So a proxy sets the
 * {@link WideTime wide form} instead, and this context gives each form to the code that wants it.
 */
record FineParameters(DataContext values, List<AvaticaParameter> parameters)
    implements DataContext {

  /** The index under which a plan finds the wide form of a parameter, and the other way round. */
  static int wideIndex(int index) {
    return -1 - index;
  }

  @Override
  public Object get(String name) {
    if (!name.startsWith("?")) {
      return values.get(name);
    }
    int index = Integer.parseInt(name, 1, name.length(), 10);
    int place = index < 0 ? wideIndex(index) : index;
    Object value = values.get("?" + place);
    if (value == null || parameters.get(place).parameterType != Types.TIMESTAMP) {
      return value;
    }
    BigDecimal wide = wide(value);
    return index < 0 ? wide : (Object) WideTime.Code.cut(wide);
  }

  /** Calcite keeps a Timestamp as milliseconds and a Date as days, whatever their place. */
  private static BigDecimal wide(Object value) {
    if (value instanceof BigDecimal wide) {
      return wide;
    } else if (value instanceof Long millis) {
      return WideTime.Code.widen(millis);
    } else if (value instanceof Integer days) {
      return WideTime.Code.widen(Duration.ofDays(days).toMillis());
    } else if (value instanceof LocalDateTime local) {
      return WideTime.of(local.toInstant(ZoneOffset.UTC));
    } else if (value instanceof String text) {
      return WideTime.of(TypeMapping.utc(text.contains(":") ? text : text + " 00:00"));
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "a parameter of the type TIMESTAMP was set to a %s, which is not supported; give a"
            + " Timestamp, a LocalDateTime, a Date or a text",
        value.getClass().getName());
  }

  @Override
  public SchemaPlus getRootSchema() {
    return values.getRootSchema();
  }

  @Override
  public JavaTypeFactory getTypeFactory() {
    return values.getTypeFactory();
  }

  @Override
  public QueryProvider getQueryProvider() {
    return values.getQueryProvider();
  }

  /** The same connection, whose prepared statements set the wide form. */
  static CalciteConnection kept(CalciteConnection connection, TimeZone zone) {
    return proxy(
        CalciteConnection.class,
        (proxy, method, arguments) -> {
          if (method.getName().equals("unwrap") && ((Class<?>) arguments[0]).isInstance(proxy)) {
            return proxy;
          }
          Object result = invoke(connection, method, arguments);
          return method.getName().equals("prepareStatement")
              ? kept((PreparedStatement) result, (Connection) proxy, zone)
              : result;
        });
  }

  private static PreparedStatement kept(
      PreparedStatement statement, Connection connection, TimeZone zone) {
    return proxy(
        PreparedStatement.class,
        (proxy, method, arguments) -> {
          Object result = invoke(statement, method, arguments);
          if (method.getName().matches("setTimestamp|setObject")
              && arguments[0] instanceof Integer place
              && arguments[1] instanceof Timestamp time
              && time.getNanos() % 1_000_000 != 0
              && statement.getParameterMetaData().getParameterType(place) == Types.TIMESTAMP) {
            Calendar calendar =
                arguments[arguments.length - 1] instanceof Calendar given
                    ? given
                    : Calendar.getInstance(zone, Locale.ROOT);
            Object millis =
                TypedValue.ofJdbc(ColumnMetaData.Rep.JAVA_SQL_TIMESTAMP, time, calendar).value;
            statement.setBigDecimal(place, WideTime.of((Long) millis, time.getNanos()));
          }
          return method.getName().equals("getConnection") ? connection : result;
        });
  }

  @SuppressWarnings("ReferenceEquality")
  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            FineParameters.class.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                method.getName().equals("equals")
                    ? (Object) (proxy == arguments[0])
                    : handler.invoke(proxy, method, arguments)));
  }

  private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
