package io.coppice.protocol;

import io.coppice.base.error.ErrorCode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * ClickHouse's opening words for errors. Its clients and their users search for them. Stateless.
 */
public final class ErrorPhrases {
  private static final String SYNTAX = "syntax error at ";
  private static final Pattern MISSING_COLUMN =
      Pattern.compile("(table \\S+) has no column (\\S+)");

  private ErrorPhrases() {}

  /** The message as a server sends it. One that another server has sent stays as it is. */
  public static String opened(ErrorCode code, String message) {
    if (code == ErrorCode.SYNTAX_ERROR && message.startsWith(SYNTAX)) {
      return "Syntax error: failed at position " + message.substring(SYNTAX.length());
    }
    if ((code == ErrorCode.UNKNOWN_TABLE || code == ErrorCode.TABLE_ALREADY_EXISTS)
        && message.startsWith("table ")) {
      return "T" + message.substring(1);
    }
    if ((code == ErrorCode.UNKNOWN_DATABASE || code == ErrorCode.DATABASE_ALREADY_EXISTS)
        && message.startsWith("database ")) {
      return "D" + message.substring(1);
    }
    Matcher column = MISSING_COLUMN.matcher(message);
    if (code == ErrorCode.NO_SUCH_COLUMN_IN_TABLE && column.matches()) {
      return "No such column " + column.group(2) + " in " + column.group(1);
    }
    String phrase = phrase(code);
    return message.contains(phrase) ? message : phrase + ": " + message;
  }

  private static String phrase(ErrorCode code) {
    return switch (code) {
      case SYNTAX_ERROR -> "Syntax error";
      case AUTHENTICATION_FAILED -> "Authentication failed";
      case ACCESS_DENIED -> "Not enough privileges";
      case READONLY -> "Cannot execute query in readonly mode";
      case UNKNOWN_IDENTIFIER -> "Unknown expression identifier";
      case UNKNOWN_SETTING -> "Unknown setting";
      case UNKNOWN_FORMAT -> "Unknown format";
      case CANNOT_PARSE_INPUT_ASSERTION_FAILED, CANNOT_PARSE_NUMBER, CANNOT_PARSE_QUOTED_STRING ->
          "Cannot parse input";
      case TIMEOUT_EXCEEDED -> "Timeout exceeded";
      case MEMORY_LIMIT_EXCEEDED -> "Memory limit exceeded";
      case TOO_MANY_PARTS -> "Too many parts";
      case TOO_MANY_SIMULTANEOUS_QUERIES -> "Too many simultaneous queries";
      case QUERY_WAS_CANCELLED -> "Query was cancelled";
      case SESSION_IS_LOCKED -> "Session is locked";
      default -> "";
    };
  }
}
