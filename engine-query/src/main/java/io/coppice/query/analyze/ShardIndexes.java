package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.PlainType;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.shard.ShardRows;
import io.coppice.query.shard.ShardedTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.VarCharVector;

/**
 * The text indexes of a table on shards, for a search that the shards do not evaluate as a filter.
 * One shard is asked for the table's definition, once at most. Used for one statement.
 */
final class ShardIndexes {
  private static final List<OutputColumn> SHOWN =
      List.of(new OutputColumn("statement", PlainType.STRING));

  private final Context context;
  private final DistributedSource source;
  private boolean asked;
  private Optional<TableDefinition> definition = Optional.empty();

  ShardIndexes(Context context, DistributedSource source) {
    this.context = context;
    this.source = source;
  }

  /** The index on an expression over the columns of the Distributed table. */
  Optional<TextIndex> on(Expression subject) {
    if (!asked && source.table().remote() instanceof Select.Source.Table remote) {
      definition =
          shown(source.table(), Parser.statement("SHOW CREATE TABLE " + remote.name().text()))
              .filter(text -> text.contains("TYPE text("))
              .map(text -> TableDefinition.parse(text, context.engine().config().profile()));
      asked = true;
    }
    return definition.flatMap(table -> TextIndexes.on(table, source.withoutAliases(subject)));
  }

  private Optional<String> shown(ShardedTable table, Statement show) {
    ShardAccess access = new ShardAccess(context);
    Optional<String> text = Optional.empty();
    try (ShardRows rows = ShardRows.connectToAny(access.shardContext(), table, access)) {
      rows.start(shard -> show, Map.of(), SHOWN, QueryPlanner.of(context)::converted, true);
      while (rows.next()) {
        if (rows.batch().getRowCount() > 0) {
          text = Optional.of(ByteText.of(((VarCharVector) rows.batch().getVector(0)).get(0)));
        }
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.NETWORK_ERROR,
          "can't read the definition of the shards' table, which a text search needs: "
              + e
              + ". Check that the shards are running and reachable, and try again",
          e);
    }
    return text;
  }
}
