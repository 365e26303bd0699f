package io.coppice.language.statement;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Prints a statement with ON CLUSTER where ClickHouse's grammar has it. Stateless. */
final class OnClusterText {
  private static final String WORD = "(?:`(?:[^`\\\\]|\\\\.)*+`|\\w++)";
  private static final String NAME = WORD + "(?:\\." + WORD + ")?";

  /** The start of a canonical text, up to the end of the names that it is about. */
  private static final Pattern SUBJECT =
      Pattern.compile(
          "KILL \\w+|(?:DELETE FROM|UPDATE|(?:CREATE OR REPLACE|\\w+) (?:TABLE|DATABASE|DICTIONARY|FUNCTION|(?:MATERIALIZED )?VIEW))"
              + "(?: IF (?:NOT )?EXISTS)?(?: IF EMPTY)? "
              + NAME
              + "(?:, "
              + NAME
              + ")*+(?: UUID '[^']*')?");

  private OnClusterText() {}

  static String print(OnCluster on) {
    String clause =
        " ON CLUSTER "
            + (on.cluster().matches("\\w+")
                ? StatementText.name(on.cluster())
                : StatementText.quoted(on.cluster()));
    Statement statement = on.statement();
    if (statement instanceof AccessStatement access) {
      return access.text(clause);
    }
    if (statement instanceof Backup backup) {
      return backup.text(clause);
    }
    if (statement instanceof BackupTable backup) {
      return backup.general().text(clause);
    }
    if (statement instanceof Alter alter) {
      // Without the brackets around commands, which servers before 24.2 cannot parse.
      return alter.commands().stream()
              .map(AlterText::command)
              .collect(
                  Collectors.joining(
                      ", ", "ALTER TABLE " + alter.table().text() + clause + " ", ""))
          + StatementText.settings(" SETTINGS ", alter.settings());
    }
    String text = statement.text();
    int end = text.length();
    Matcher subject = SUBJECT.matcher(text);
    if (statement instanceof SyncReplica) {
      end = "SYSTEM SYNC REPLICA".length();
    } else if (statement instanceof SyncDatabaseReplica
        || statement instanceof RestoreDatabaseReplica) {
      end = text.indexOf(" REPLICA") + " REPLICA".length();
    } else if (statement instanceof SystemCommand system) {
      end = ("SYSTEM " + system.command()).length();
    } else if (!(statement instanceof Rename) && subject.lookingAt()) {
      end = subject.end();
    }
    return text.substring(0, end) + clause + text.substring(end);
  }
}
