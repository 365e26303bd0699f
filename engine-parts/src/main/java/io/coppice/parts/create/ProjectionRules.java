package io.coppice.parts.create;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.table.DeclaredProjections;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.table.TableDefinition;

/** Which tables may have projections, and how many. Internal; stateless. */
public final class ProjectionRules {
  private static final String MOST = "max_projections";
  private static final long MOST_BY_DEFAULT = 25;

  private ProjectionRules() {}

  /** Refuses a table that gets projections, by CREATE or ADD PROJECTION, and must not. */
  public static void check(CreateTable create, TableDefinition table) {
    int count = create.projections().size();
    if (count == 0) {
      return;
    }
    if (table.oldSyntax()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "projections need a table that was created with ORDER BY");
    }
    if (table.kind() != MergingKind.PLAIN
        && table.declaredProjections().afterFolding() == DeclaredProjections.Mode.THROW) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "the merges of %s fold rows; for projections, set %s to 'rebuild' or 'drop'",
          table.kind().engine(),
          DeclaredProjections.FOLDING);
    }
    Literal given = create.settings().get(MOST);
    long most = given == null ? MOST_BY_DEFAULT : new SettingValue(MOST, given).whole();
    if (count > most) {
      throw EngineException.of(
          ErrorCode.LIMIT_EXCEEDED, "%d projections are more than %s = %d", count, MOST, most);
    }
  }
}
