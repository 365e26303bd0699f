package io.coppice.jdbc;

import io.coppice.language.parse.Template;
import java.sql.ParameterMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import java.util.Optional;

/** The parameters of a statement. A question mark takes any value, and has the type OTHER. */
final class CoppiceParameterMetaData extends Unwrappable implements ParameterMetaData {
  private final List<Template.Parameter> parameters;

  CoppiceParameterMetaData(List<Template.Parameter> parameters) {
    this.parameters = parameters;
  }

  private Optional<SqlType> type(int number) throws SQLException {
    return parameters
        .get(Errors.index("parameter", number, parameters.size()))
        .type()
        .map(SqlType::of);
  }

  @Override
  public int getParameterCount() {
    return parameters.size();
  }

  @Override
  public int isNullable(int number) throws SQLException {
    return type(number)
        .map(type -> type.nullable() ? parameterNullable : parameterNoNulls)
        .orElse(parameterNullableUnknown);
  }

  @Override
  public boolean isSigned(int number) throws SQLException {
    return type(number).map(SqlType::signed).orElse(false);
  }

  @Override
  public int getPrecision(int number) throws SQLException {
    return type(number).map(SqlType::precision).orElse(0);
  }

  @Override
  public int getScale(int number) throws SQLException {
    return type(number).map(SqlType::scale).orElse(0);
  }

  @Override
  public int getParameterType(int number) throws SQLException {
    return type(number).map(SqlType::code).orElse(Types.OTHER);
  }

  @Override
  public String getParameterTypeName(int number) throws SQLException {
    return type(number).map(type -> type.type().text()).orElse("");
  }

  @Override
  public String getParameterClassName(int number) throws SQLException {
    Optional<SqlType> type = type(number);
    return (type.isPresent() ? type.get().javaClass() : Object.class).getName();
  }

  @Override
  public int getParameterMode(int number) {
    return parameterModeIn;
  }
}
