package io.coppice.simulation.model;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.model.Action.Trait;
import io.coppice.simulation.model.Model.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** What an error says about its statement. Each pattern is found in "CODE message". */
final class Refusals {
  /** The errors after which a statement may have taken effect. */
  private static final Pattern UNKNOWN_OUTCOME =
      Pattern.compile(
          "^(NETWORK_ERROR|KEEPER_EXCEPTION|UNKNOWN_STATUS_OF_\\w+|UNFINISHED|QUERY_WAS_CANCELLED|TIMEOUT_EXCEEDED) "
              + "|^ABORTED mutation_\\d+.txt cannot run"
              + "|has already stored some of its other rows");

  /** The further errors after which an insert, an ATTACH or a RESTORE may be done in part. */
  private static final Pattern INTERRUPTED = Pattern.compile("^(TABLE_IS_READ_ONLY|NO_ZOOKEEPER) ");

  /** A RESTORE checks these after it has begun, and then stays unfinished. */
  private static final Pattern AFTER_BEGIN_OF_RESTORE =
      Pattern.compile("would have two rows with the primary key|has meanwhile lost parts");

  /** A refusal that may last when all work has finished. */
  record Lasting(Pattern pattern, String reason) {}

  static final List<Lasting> LASTING =
      List.of(
          lasting("^UNKNOWN_TABLE ", "The script has dropped the table."),
          lasting("^BACKUP_ALREADY_EXISTS ", "A complete backup is never overwritten."),
          lasting(
              "replacing would only drop",
              "A REPLACE from an empty partition is a likely mistake."),
          lasting(
              "^ILLEGAL_COLUMN .* is (MATERIALIZED|(an )?ALIAS)",
              "An INSERT cannot give a computed column."),
          lasting(
              "^INCOMPATIBLE_COLUMNS tables .* have different columns",
              "Parts are copied only between equal columns."),
          lasting(
              "can't restore into CREATE TABLE",
              "RESTORE needs the columns and keys of the backup."),
          lasting("^CANNOT_FORGET_PARTITION ", "The partition has parts, ids or no numbers."),
          lasting(
              "can't drop column .* depends on it",
              "Another part of the definition needs the column."),
          lasting(
              "this replica did not have \\d+ of the parts",
              "Only another replica has some of the detached rows."),
          lasting(
              "that the table lacks, and lacks the table's column \\w+ of the same type",
              "A fetched part does not say whether its column was renamed."),
          lasting(
              "can't fetch from \\S+, which has a different",
              "A fetched part does not say which keys and indexes wrote it."),
          lasting(
              "all blocks of \\S+ were attached already",
              "Another replica has attached a merged part with these rows."),
          lasting("has no DEFAULT that could be removed", "The column has no default."),
          lasting("^TABLE_ALREADY_EXISTS ", "The table is attached."),
          lasting(
              "cannot replace NULLs in a change of type", "A conversion reads no other column."),
          lasting("needs a value for its NULLs", "A NULL would have no value in the new type."),
          lasting(
              "already has producers with the names",
              "The rows of one producer would pass for those of the other."),
          lasting(
              "^INVALID_PARTITION_VALUE .* expected 0", "The view's target has no partition key."),
          lasting(
              "it is unknown which of the producer's rows",
              "Another table has taken the name under which a producer wrote."),
          lasting("has no producer", "There is no such producer."),
          lasting(
              "have different (secondary indices|projections)",
              "Parts are copied only between equal indexes and projections."),
          lasting(
              "has \\d+ rows.*; restore AS another table",
              "RESTORE adds to rows only if it is asked to."),
          lasting(
              "[aA] materialized view that needs whole blocks",
              "The view would get rows twice. Ids by rows would allow it."),
          lasting("^(NOT_FOUND_COLUMN_IN_BLOCK|NO_SUCH_COLUMN_IN_TABLE) ", "The column is gone."),
          lasting(
              "^UNKNOWN_IDENTIFIER .*unknown column",
              "The column is gone, or an index, projection or TTL needs it."),
          lasting("is NOT NULL, and needs a value", "Standard SQL does not store NULL as 0."),
          lasting("needs a unique key, which", "Another table has taken the name."),
          lasting("would have two rows with the primary key", "The key is unique."),
          lasting(
              "^ARGUMENT_OUT_OF_BOUND producer",
              "The rows are not those after the producer's position."),
          lasting("the primary key must stay a prefix", "The parts are sorted by the present key."),
          lasting("an index must use columns", "An index needs a column."),
          lasting("^NO_SUCH_PROJECTION_IN_TABLE ", "The projection is gone."),
          lasting("has no TTL that could be removed", "The TTL is gone."),
          lasting("uses column \\w+, which is not stored", "A TTL reads only stored columns."),
          lasting("^VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE ", "A stored value would change."),
          lasting(
              "still stores column .* between the two conversions",
              "A second conversion would skip the first."),
          lasting(
              "allow_suspicious_ttl_expressions",
              "A roll-up that computes a key column must be asked for."),
          lasting("the retry could lose or double rows", "A token has come back in other blocks."),
          lasting("(there is|has) no index|AFTER names index", "The index is gone."),
          lasting("its RESTORE is unfinished", "The rows would be mixed with those of the backup."),
          lasting(
              "may have finished the interrupted RESTORE|seems to have added all rows",
              "The rows could be restored twice."),
          lasting(
              "interrupted RESTORE of this backup, and was mutated",
              "The table would differ from the backup."),
          lasting("from an earlier RESTORE of this backup", "Removed rows would come back."),
          lasting(
              "^DUPLICATE_COLUMN |can't add (index|projection) \\w+: it already exists",
              "The name is taken."),
          lasting(
              "can't import parts into .* the materialized view", "The view would miss the rows."),
          lasting("^PARTITION_DOESNT_EXIST |nothing to move", "The partition has no parts."));

  private Refusals() {}

  private static Lasting lasting(String regex, String reason) {
    return new Lasting(Pattern.compile(regex), reason);
  }

  static String text(EngineException error) {
    return error.code() + " " + error.getMessage();
  }

  static Outcome outcome(Line line, EngineException error) {
    String text = text(error);
    return UNKNOWN_OUTCOME.matcher(text).find()
            || line.commitsInSteps()
            || (line.has(BackupActions.RESTORES) && AFTER_BEGIN_OF_RESTORE.matcher(text).find())
            || (line.is(Trait.RESUMES) && INTERRUPTED.matcher(text).find())
        ? Outcome.UNKNOWN
        : Outcome.REFUSED;
  }

  /** A lagging replica may learn of an ALTER when its RESTORE has filled the first table. */
  static boolean mayFollowLateAlter(Line line, EngineException error) {
    return line.has(BackupActions.RESTORES)
        && BackupActions.tables(line).size() > 1
        && text(error).contains("can't restore into CREATE TABLE");
  }

  /**
   * A replica refuses reads while it could show a part of a transaction. After a start or a clone,
   * that can outlast its queue.
   */
  static boolean mayFailRead(EngineException error, boolean rested) {
    return !rested && error.code() == ErrorCode.ALL_REPLICAS_ARE_STALE;
  }

  static Optional<Lasting> listed(EngineException error) {
    return LASTING.stream().filter(one -> one.pattern().matcher(text(error)).find()).findFirst();
  }
}
