package io.coppice.query.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.send.SendErrors;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.ViewFeed;
import io.coppice.language.access.Privilege;
import io.coppice.language.parse.TableReferences;
import io.coppice.query.exec.ReadProgress;
import io.coppice.query.system.Secrets;
import io.coppice.query.system.SystemAccess;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes from an error what its user may not see. It works on the text, because errors also come
 * from shards and from the hosts of ON CLUSTER. Stateless.
 */
public final class UserErrors {
  /** The forms in which a message ends with the names that exist. */
  private static final Pattern NAMES =
      Pattern.compile("(?s); (there are|it has|the storage configuration has) .*");

  /** The errors that list only what the manual lists, such as formats and table functions. */
  private static final Set<ErrorCode> PUBLIC_LISTS =
      Set.of(ErrorCode.UNKNOWN_FORMAT, ErrorCode.UNKNOWN_FUNCTION, ErrorCode.UNKNOWN_SETTING);

  /**
   * The names of the codes that are about a statement's text, its rights, its limits or a table's
   * state. Any other code, and so any new one, counts as one that may quote a value.
   */
  private static final Pattern WITHOUT_VALUES =
      Pattern.compile(
          "UNKNOWN_(IDENTIFIER|TABLE|DATABASE|FUNCTION|AGGREGATE_FUNCTION|SETTING|FORMAT|QUERY_PARAMETER|USER)|SYNTAX_ERROR"
              + "|AMBIGUOUS_.*|.*_ALIAS(ES)?|.*ARGUMENTS_(FOR_FUNCTION|DOESNT_MATCH)|ILLEGAL_(TYPE_OF.*|AGGREGATION|FINAL|DIVISION)|NO_COMMON_TYPE"
              + "|NOT_AN_AGGREGATE|INVALID_JOIN_ON_EXPRESSION|.*_STRUCTURES_MISMATCH|NO_SUCH_COLUMN_IN_TABLE|THERE_IS_NO_COLUMN|DUPLICATE_COLUMN"
              + "|CANNOT_UPDATE_COLUMN|ALTER_OF_COLUMN_IS_FORBIDDEN|TABLE_ALREADY_EXISTS|FUNCTION_THROW_IF_VALUE_IS_NON_ZERO"
              + "|NOT_IMPLEMENTED|SUPPORT_IS_DISABLED|.*NOT_SUPPORTED.*|.*ACCESS_DENIED|READONLY|SETTING_CONSTRAINT_VIOLATION"
              + "|TOO_(MANY|DEEP|SLOW).*|.*_EXCEEDED|DUPLICATE_DATA_PART|INVALID_TRANSACTION|CANNOT_RESTORE_TABLE");

  private static final Pattern COMPUTED =
      Pattern.compile(" (DEFAULT|MATERIALIZED|EPHEMERAL) |(?i:constraint) ");

  /** Where a constraint or a column's expression begins to list its inputs, with any code. */
  private static final Pattern INPUTS =
      Pattern.compile(
          " is not true of | of the batch \\{|(?<="
              + UniqueKey.DUPLICATE
              + ") |; the text of this error ");

  /** All that precedes the reason why an expression failed in a row. */
  private static final Pattern BEFORE_REASON = Pattern.compile("(?s)^.* in row \\d+ of \\d+: ");

  /** A printed expression has the result of a subquery as a cast constant, or as a list. */
  private static final Pattern SUBQUERY_RESULT =
      Pattern.compile("CAST\\(|\\b(in|\\w+In)\\(| IN [(\\[]");

  /** The id of a partition, alone or in a part's name. It is the key's value, or a hash of that. */
  private static final Pattern PARTITION_ID =
      Pattern.compile(
          "(?<![a-zA-Z0-9.-]| all_)(patch-)?[0-9a-f-]++(_\\d{8}(?=(_\\d+){3}))?(?=(_\\d+){3})"
              + "|(?<=partition )(patch-)?(?=[a-f-]*\\d)[0-9a-f-]++(?!\\w)");

  /** Where an error of a full spool or of SYNC REPLICA begins to quote a stored failure. */
  private static final Pattern STORED_FAILURE =
      Pattern.compile(
          "(?s)(, whose last error is: | entries are left after \\d+ s: queue-\\d+ has failed: ).*");

  private static final Pattern OF_TABLE = Pattern.compile("table (\\w+)\\.(\\w+)[ :]");

  private static final String HIDDEN =
      "the text of this error may quote a value behind a view or a column that is not granted; a user who may read all tables sees it";

  private UserErrors() {}

  /** The error without the values that its statement has read and its user may not. */
  public static EngineException withoutHidden(
      EngineException e, Permissions reader, ReadProgress read) {
    boolean hides =
        !reader.readsAll()
            && (read.hasHiddenValues() || isOfOtherTables(String.valueOf(e.getMessage())));
    return withoutPartitions(withoutStoredFailure(hides ? withoutValues(e) : e, reader), reader);
  }

  private static EngineException withoutStoredFailure(EngineException error, Permissions reader) {
    return reader.readsAll()
            || error.getMessage() == null
            || SystemAccess.readsRevealing(reader, "errors")
        ? error
        : withMessage(
            error,
            STORED_FAILURE
                .matcher(error.getMessage())
                .replaceFirst("$1" + SystemAccess.HIDDEN_FAILURE));
  }

  /** The error without partition ids, unless it is about a table that its user may read in full. */
  public static EngineException withoutPartitions(EngineException error, Permissions reader) {
    if (reader.reachesAll() || error.getMessage() == null) {
      return error;
    }
    Matcher table = OF_TABLE.matcher(error.getMessage());
    List<String> path = table.lookingAt() ? List.of(table.group(1), table.group(2)) : List.of();
    return reader.has(Privilege.SELECT, path) && !reader.hasPolicy(path)
        ? error
        : withMessage(error, PARTITION_ID.matcher(error.getMessage()).replaceAll("[HIDDEN]"));
  }

  /**
   * The views and defaults of an insert read without the user's grants. A default is quoted. A
   * flush sends the rows of other users.
   */
  private static boolean isOfOtherTables(String message) {
    return message.contains(ViewFeed.WITH_OTHER_TABLES)
        || message.contains("can't flush ")
        || (COMPUTED.matcher(message).find() && TableReferences.mayLookUp(message));
  }

  /**
   * The error of a statement that computes with hidden values, without a text that may quote one.
   */
  private static EngineException withoutValues(EngineException error) {
    if (error.code() == ErrorCode.UNFINISHED
        && error.getMessage().contains("It is retried; KILL MUTATION")) {
      return new EngineException(
          error.code(),
          "a mutation is unfinished, and its reason in system.mutations may quote a value that is not granted. It is retried; KILL MUTATION ends the retries");
    }
    String message = String.valueOf(error.getMessage());
    Matcher inputs = INPUTS.matcher(message);
    boolean plain = quotesNoValue(error.code());
    String text = HIDDEN;
    if ((plain || error.code() == ErrorCode.VIOLATED_CONSTRAINT) && inputs.find()) {
      text = message.substring(0, inputs.start()) + "; " + HIDDEN;
    } else if (plain) {
      text = BEFORE_REASON.matcher(message).replaceFirst("");
    }
    if (SUBQUERY_RESULT.matcher(text).find()) {
      text = HIDDEN;
    }
    return text.equals(message) ? error : SendErrors.reworded(error, text);
  }

  private static boolean quotesNoValue(ErrorCode code) {
    return code.kind() == ErrorCode.Kind.WEATHER
        || code.kind() == ErrorCode.Kind.COORDINATION
        || WITHOUT_VALUES.matcher(code.name()).matches();
  }

  /** The error without secrets, and without lists of names unless the user is shown all names. */
  public static EngineException of(EngineException error, Permissions reader) {
    if (reader.user().isEmpty() || error.getMessage() == null) {
      return error;
    }
    String message = Secrets.maskDefinition(error.getMessage());
    if (!reader.showsColumns(List.of()) && !PUBLIC_LISTS.contains(error.code())) {
      message = NAMES.matcher(message).replaceFirst("");
    }
    return withMessage(error, message);
  }

  private static EngineException withMessage(EngineException error, String message) {
    if (message.equals(error.getMessage())) {
      return error;
    }
    EngineException shown = new EngineException(error.code(), message); // a cause has the old text
    shown.setStackTrace(error.getStackTrace());
    return shown;
  }
}
