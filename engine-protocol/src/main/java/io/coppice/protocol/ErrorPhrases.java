package io.coppice.protocol;

import io.coppice.base.error.ErrorCode;

/**
 * ClickHouse's opening words for errors. Its clients and their users search for them. Stateless.
 */
public final class ErrorPhrases {
  private static final String SYNTAX = "syntax error at ";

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
      case CANNOT_PARSE_INPUT_ASSERTION_FAILED -> "Cannot parse input";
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
