package io.coppice.parts.create;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.table.DeclaredProjections;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;

/** Which tables may have projections, and how many. Stateless. */
public final class ProjectionRules {

  private ProjectionRules() {}

  /** Refuses a table that gets projections, by CREATE or ADD PROJECTION, and must not. */
  public static void check(CreateTable create, TableDefinition table) {
    int count = create.projections().size();
    if (count == 0) {
      return;
    }
    if (table.oldSyntax()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "projections need a table that was created with ORDER BY, and not in the old form MergeTree(date, key, granularity)");
    }
    if (table.kind() != MergingKind.PLAIN
        && table.declaredProjections().afterFolding() == DeclaredProjections.Mode.THROW) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "the merges of %s combine rows, which would leave projections outdated; set %s"
              + " to 'rebuild' or 'drop'",
          table.kind().engine(),
          DeclaredProjections.FOLDING);
    }
    long most = TableKeys.MAX_PROJECTIONS.in(create.settings());
    if (count > most) {
      throw EngineException.of(
          ErrorCode.LIMIT_EXCEEDED,
          "the table has %d projections, more than %s = %d; drop one, or raise that setting",
          count,
          TableKeys.MAX_PROJECTIONS,
          most);
    }
  }
}
