package io.coppice.language.parse;

import io.coppice.base.check.Internal;

/** The way in which a text is read. */
@Internal
public enum Dialect {
  CLICKHOUSE,
  /** That of {@code standard_sql}. Its trees must be bound before they are run or printed. */
  STANDARD
}
