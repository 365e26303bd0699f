package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.spool.Destination;
import io.coppice.language.setting.InsertKeys;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.arrow.memory.OutOfMemoryException;

/** What an error of a send means for its files. Stateless. */
public final class SendErrors {
  /** The rows themselves are refused, so a retry would fail again. */
  private static final Set<ErrorCode> REFUSED_ROWS =
      EnumSet.of(
          ErrorCode.VIOLATED_CONSTRAINT,
          ErrorCode.INCORRECT_DATA,
          ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
          ErrorCode.ILLEGAL_DIVISION,
          ErrorCode.CANNOT_CONVERT_TYPE,
          ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
          ErrorCode.CANNOT_PARSE_TEXT,
          ErrorCode.CANNOT_PARSE_NUMBER,
          ErrorCode.CANNOT_PARSE_DATE,
          ErrorCode.CANNOT_PARSE_DATETIME,
          ErrorCode.CANNOT_PARSE_UUID,
          ErrorCode.CANNOT_PARSE_BOOL,
          ErrorCode.CANNOT_PARSE_IPV4,
          ErrorCode.CANNOT_PARSE_IPV6,
          ErrorCode.CANNOT_PARSE_QUOTED_STRING,
          ErrorCode.CANNOT_PARSE_ESCAPE_SEQUENCE,
          ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED,
          ErrorCode.CANNOT_READ_ARRAY_FROM_TEXT,
          ErrorCode.UNEXPECTED_DATA_AFTER_PARSED_VALUE,
          ErrorCode.CANNOT_COMPILE_REGEXP,
          ErrorCode.CANNOT_NORMALIZE_STRING,
          ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO,
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          ErrorCode.UNKNOWN_ELEMENT_OF_ENUM,
          ErrorCode.DECIMAL_OVERFLOW,
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
          ErrorCode.TOO_LARGE_STRING_SIZE,
          ErrorCode.TOO_LARGE_DISTRIBUTED_DEPTH);

  private static final Set<ErrorCode> REFUSED_COLUMNS =
      EnumSet.of(
          ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
          ErrorCode.THERE_IS_NO_COLUMN,
          ErrorCode.INCOMPATIBLE_COLUMNS,
          ErrorCode.ILLEGAL_COLUMN,
          ErrorCode.TYPE_MISMATCH);

  /** The destination takes no file at all. */
  private static final Set<ErrorCode> OF_DESTINATION =
      EnumSet.of(
          ErrorCode.UNKNOWN_TABLE,
          ErrorCode.UNKNOWN_DATABASE,
          ErrorCode.AUTHENTICATION_FAILED,
          ErrorCode.UNKNOWN_USER,
          ErrorCode.ACCESS_DENIED,
          ErrorCode.DATABASE_ACCESS_DENIED,
          ErrorCode.QUOTA_REQUIRES_CLIENT_KEY,
          ErrorCode.TABLE_IS_PERMANENTLY_READ_ONLY,
          ErrorCode.READONLY,
          ErrorCode.CANNOT_RESTORE_TABLE,
          ErrorCode.INVALID_SHARD_ID,
          ErrorCode.CLUSTER_DOESNT_EXIST);

  /** An expression names the row for which it has no value, whatever the code of its error. */
  private static final Pattern NAMES_ROW = Pattern.compile(" in row \\d+ of \\d+: ");

  /**
   * How Coppice refuses a retry. A part whose name is taken has the same code, and may pass later.
   */
  private static final Pattern UNSAFE_RETRY =
      Pattern.compile("could lose or double rows|would count them again");

  /** The batch as a whole may be too much, where its files one by one are not. */
  private static final Set<ErrorCode> TOO_MUCH =
      EnumSet.of(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          ErrorCode.TOO_MANY_PARTS,
          ErrorCode.TOO_MANY_BYTES,
          ErrorCode.TOO_MANY_ROWS_OR_BYTES,
          ErrorCode.TOO_MANY_PARTITIONS,
          ErrorCode.DISTRIBUTED_TOO_MANY_PENDING_BYTES);

  /** Ends the message of a refusal that has come after a part of the insert was stored. */
  private static final String PARTLY_STORED = "; other tables or shards may have stored the rows";

  /** Also matches what ClickHouse says of its views, and what ba281d02 says of several shards. */
  private static final Pattern LEAVES_ROWS =
      Pattern.compile(PARTLY_STORED + "|while pushing to view|; acknowledged by (?!none)");

  /** How Coppice names the view or the Distributed table that has passed rows on. */
  private static final Pattern PASSED_ON = Pattern.compile("materialized view |insert into ");

  private SendErrors() {}

  /** Whether an error of Coppice is from another table than the one that the rows were sent to. */
  static boolean ofOtherTable(EngineException error) {
    return PASSED_ON.matcher(error.getMessage()).find();
  }

  static boolean exceedsPartitions(EngineException error) {
    return error.code() == ErrorCode.TOO_MANY_PARTS
        && error.getMessage().contains(InsertKeys.MAX_PARTITIONS_PER_INSERT_BLOCK.name());
  }

  static boolean refusesRows(EngineException error) {
    return REFUSED_ROWS.contains(error.code())
        || exceedsPartitions(error)
        || (error.code() == ErrorCode.DUPLICATE_DATA_PART
            && UNSAFE_RETRY.matcher(error.getMessage()).find())
        || (error.code().kind() == ErrorCode.Kind.USAGE
            && error.code().retry() == ErrorCode.Retry.NEVER
            && NAMES_ROW.matcher(error.getMessage()).find());
  }

  /**
   * Whether the shard has refused the rows and has stored none, so that no retry adds any twice.
   */
  public static boolean leavesNoRows(EngineException error) {
    return (refusesRows(error) || refusesHeader(error))
        && error.code() != ErrorCode.TOO_LARGE_DISTRIBUTED_DEPTH
        && error.code() != ErrorCode.DUPLICATE_DATA_PART
        && !LEAVES_ROWS.matcher(error.getMessage()).find();
  }

  /**
   * The error of an insert that may have stored some rows. A refusal then says so to its sender.
   */
  public static EngineException afterStoring(EngineException error) {
    return leavesNoRows(error)
        ? new EngineException(error.code(), error.getMessage() + PARTLY_STORED, error)
        : error;
  }

  /** The error with another text, from which a sender draws the same conclusions. */
  public static EngineException reworded(EngineException error, String text) {
    String row =
        NAMES_ROW
            .matcher(error.getMessage())
            .results()
            .findFirst()
            .map(found -> "an expression failed" + found.group())
            .orElse("");
    String stored = LEAVES_ROWS.matcher(error.getMessage()).find() ? PARTLY_STORED : "";
    String passedOn =
        PASSED_ON.matcher(error.getMessage()).find() ? "insert into another table: " : "";
    return new EngineException(error.code(), passedOn + row + text + stored);
  }

  /** Whether the shard refuses the columns or the settings of a file. */
  static boolean refusesHeader(EngineException error) {
    return REFUSED_COLUMNS.contains(error.code()) || refusesSettings(error);
  }

  static boolean refusesSettings(EngineException error) {
    return error.code() == ErrorCode.UNKNOWN_SETTING
        || error.code() == ErrorCode.SETTING_CONSTRAINT_VIOLATION;
  }

  /** Whether an error may be about one file, though the shard does not say so. */
  static boolean maySpareOthers(EngineException error) {
    return error.code() == ErrorCode.MEMORY_LIMIT_EXCEEDED
        || (error.code().kind() == ErrorCode.Kind.USAGE
            && error.code().retry() == ErrorCode.Retry.NEVER
            && !OF_DESTINATION.contains(error.code()));
  }

  /** The text of a file's reason. */
  static String reason(EngineException error) {
    return "Code: %s (%s). %s".formatted(error.code().number(), error.code(), error.getMessage());
  }

  /** Whether a file may be damaged in a way that its checksums do not show. */
  static boolean suggestsDamage(EngineException error) {
    return error.code().kind() == ErrorCode.Kind.CORRUPTION
        && error.code() != ErrorCode.STD_EXCEPTION;
  }

  static boolean splitsBatch(EngineException error) {
    return TOO_MUCH.contains(error.code()) || refusesRows(error) || suggestsDamage(error);
  }

  /** Whether an error of reading a file is about the file, and not about the machine. */
  static boolean isDamage(EngineException error) {
    return error.code().kind() != ErrorCode.Kind.WEATHER;
  }

  static boolean ofTransport(EngineException error) {
    return error.code() == ErrorCode.NETWORK_ERROR || error.code() == ErrorCode.SOCKET_TIMEOUT;
  }

  /** Any failure as an error with a code, and without the passwords of directory names. */
  public static EngineException typed(Throwable failure) {
    if (failure instanceof EngineException error) {
      return new EngineException(error.code(), Destination.masked(error.getMessage()), error);
    }
    ErrorCode code;
    if (failure instanceof IOException) {
      code = ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR;
    } else if (failure instanceof OutOfMemoryException || failure instanceof OutOfMemoryError) {
      code = ErrorCode.MEMORY_LIMIT_EXCEEDED;
    } else {
      code = ErrorCode.STD_EXCEPTION;
    }
    return new EngineException(code, Destination.masked(IoFailures.describe(failure)), failure);
  }
}
