package io.coppice.jdbc;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.UniqueKey;
import io.coppice.query.standard.StandardValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.sql.SQLSyntaxErrorException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransactionRollbackException;
import java.sql.SQLTransientException;

/** SQLExceptions whose vendor code is ClickHouse's error code. Stateless. */
final class Errors {
  static final String NO_TRANSACTIONS =
      "the connection has no transactions, so each statement is committed when it returns; add transactions=true to its URL";

  private Errors() {}

  /** Work with the engine. */
  @FunctionalInterface
  interface Call<T> {
    T run() throws IOException, SQLException;
  }

  static <T> T translated(Call<T> call) throws SQLException {
    try {
      return call.run();
    } catch (IOException | RuntimeException | Error e) {
      throw of(e);
    }
  }

  static SQLException of(Throwable e) {
    if (e instanceof EngineException engine) {
      return of(engine.code(), e.getMessage(), e);
    } else if (e instanceof IOException || e instanceof UncheckedIOException) {
      return of(ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR, e.toString(), e);
    } else if (e instanceof StackOverflowError) {
      return of(
          ErrorCode.TOO_DEEP_RECURSION,
          "the statement is nested too deeply for the thread's stack; simplify it, or raise -Xss",
          e);
    } else if (e instanceof OutOfMemoryError) {
      // Not transient, because a change may have been committed before it.
      return new SQLException(
          e + " (" + ErrorCode.MEMORY_LIMIT_EXCEEDED + ")",
          "HY001",
          ErrorCode.MEMORY_LIMIT_EXCEEDED.number(),
          e);
    } else if (!(e instanceof IllegalStateException || e instanceof IllegalArgumentException)) {
      return of(ErrorCode.LOGICAL_ERROR, e.toString(), e);
    }
    return of(
        e instanceof IllegalStateException ? ErrorCode.ABORTED : ErrorCode.BAD_ARGUMENTS,
        e.getMessage(),
        e);
  }

  static SQLException of(ErrorCode code, String problem, Throwable cause) {
    String message = problem + " (" + code + ")";
    String state =
        code != ErrorCode.VIOLATED_CONSTRAINT
            ? state(code)
            : message.contains(UniqueKey.DUPLICATE)
                ? "23505"
                : message.contains("constraint " + StandardValues.NOT_NULL_CHECK)
                    ? "23502"
                    : state(code);
    int number = code.number();
    if (code == ErrorCode.TIMEOUT_EXCEEDED) {
      return new SQLTimeoutException(message, state, number, cause);
    }
    if (state.equals("HYC00")) {
      return new SQLFeatureNotSupportedException(message, state, number, cause);
    }
    if (code == ErrorCode.SERIALIZATION_ERROR) {
      return new SQLTransactionRollbackException(message, state, number, cause);
    }
    return switch (state.substring(0, 2)) {
      case "22" -> new SQLDataException(message, state, number, cause);
      case "23" -> new SQLIntegrityConstraintViolationException(message, state, number, cause);
      case "42" -> new SQLSyntaxErrorException(message, state, number, cause);
      case "53" -> new SQLTransientException(message, state, number, cause);
      default -> new SQLException(message, state, number, cause);
    };
  }

  private static String state(ErrorCode code) {
    return switch (code) {
      case NOT_IMPLEMENTED, SUPPORT_IS_DISABLED -> "HYC00"; // for 0A000, pools discard a connection
      case UNKNOWN_QUERY_PARAMETER, BAD_QUERY_PARAMETER -> "07001";
      case VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, DECIMAL_OVERFLOW -> "22003";
      case TOO_LARGE_STRING_SIZE -> "22001";
      case ILLEGAL_DIVISION -> "22012";
      case TYPE_MISMATCH, CANNOT_CONVERT_TYPE, UNKNOWN_ELEMENT_OF_ENUM -> "22018";
      case CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN -> "23502";
      case VIOLATED_CONSTRAINT -> "23514";
      case READONLY -> "25006";
      case AUTHENTICATION_FAILED -> "28000";
      case ACCESS_DENIED -> "42501";
      case TABLE_ALREADY_EXISTS -> "42S01";
      case UNKNOWN_TABLE -> "42S02";
      case UNKNOWN_IDENTIFIER, NO_SUCH_COLUMN_IN_TABLE, THERE_IS_NO_COLUMN -> "42S22";
      case SYNTAX_ERROR,
          UNKNOWN_DATABASE,
          UNKNOWN_FUNCTION,
          UNKNOWN_TYPE,
          UNKNOWN_SETTING,
          NOT_AN_AGGREGATE,
          ILLEGAL_AGGREGATION,
          ILLEGAL_TYPE_OF_ARGUMENT,
          INCORRECT_NUMBER_OF_COLUMNS,
          NUMBER_OF_ARGUMENTS_DOESNT_MATCH ->
          "42000";
      case TOO_MANY_PARTS, MEMORY_LIMIT_EXCEEDED -> "53000";
      case QUERY_WAS_CANCELLED, TIMEOUT_EXCEEDED -> "57014";
      case SERIALIZATION_ERROR -> "40001";
      case UNKNOWN_STATUS_OF_INSERT, UNKNOWN_STATUS_OF_TRANSACTION -> "40003";
      default -> code.name().startsWith("CANNOT_PARSE") ? "22018" : "HY000";
    };
  }

  static SQLFeatureNotSupportedException unsupported(String what) {
    return (SQLFeatureNotSupportedException)
        of(ErrorCode.NOT_IMPLEMENTED, what + " is not supported", null);
  }

  static SQLFeatureNotSupportedException unsupported(String what, String instead) {
    return (SQLFeatureNotSupportedException)
        of(ErrorCode.NOT_IMPLEMENTED, what + " is not supported; " + instead, null);
  }

  /** For a call that JDBC does not allow at this moment, or with these arguments. */
  static SQLException usage(String problem) {
    return of(ErrorCode.BAD_ARGUMENTS, problem, null);
  }

  /** The index from 0 of a column or parameter that is counted from 1. */
  static int index(String what, int number, int count) throws SQLException {
    if (number < 1 || number > count) {
      throw new SQLException(
          "there is no " + what + " " + number + "; they count from 1 to " + count,
          "07009",
          ErrorCode.ARGUMENT_OUT_OF_BOUND.number());
    }
    return number - 1;
  }
}
