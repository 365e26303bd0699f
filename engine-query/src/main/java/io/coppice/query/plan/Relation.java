package io.coppice.query.plan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.search.TextIndex;
import io.coppice.query.exec.OutputColumn;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a FROM names: the columns that the expressions of a SELECT can use. */
public interface Relation {
  /** The columns that {@code *} stands for. */
  List<OutputColumn> visible();

  /** All columns by name, hidden ones too. */
  Map<String, DataType> types();

  /** The names that may stand before a column's, each a list of parts. */
  List<List<String>> qualifiers();

  /** The text index that has the values of an expression over these columns. */
  default Optional<TextIndex> textIndex(Expression subject) {
    return Optional.empty();
  }

  /** What SAMPLE chooses rows by, if it can. */
  default Optional<Expression> samplingKey() {
    return Optional.empty();
  }

  /** Whether the setting {@code final} makes it {@link #merged}. */
  default boolean isFinalBySetting() {
    return false;
  }

  /**
   * The same rows as they will be when all of them are merged.
   *
   * @param before a condition on rows before that, resolved
   * @throws EngineException ILLEGAL_FINAL where that has no meaning
   */
  default Source merged(Optional<Expression> before) {
    throw EngineException.of(
        ErrorCode.ILLEGAL_FINAL,
        "FINAL needs a table whose engine combines rows, such as ReplacingMergeTree; leave FINAL out");
  }
}
