package io.coppice.engine.table;

import io.coppice.base.disk.NameRules;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.expression.PartitionColumns;
import io.coppice.parts.format.MinMaxFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Refuses a definition whose parts would have files that a disk cannot name. Stateless. */
public final class PartFileRules {
  private PartFileRules() {}

  /**
   * Checks the names that are never hashed: those of projections and of minmax files.
   *
   * @throws EngineException BAD_ARGUMENTS
   */
  public static void check(TableDefinition table, NameRules rules) {
    if (!rules.ignoresCase()) {
      return;
    }
    List<String> names = new ArrayList<>();
    table.projections().forEach(name -> names.add(LoadedPart.projectionDirectory(name)));
    PartitionColumns.of(table).keySet().forEach(column -> names.add(MinMaxFile.name(column)));
    Optional<String> objection = rules.objection(names);
    if (objection.isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "can't store the table's parts: %s; give the projection or the column another name",
          objection.get());
    }
  }
}
