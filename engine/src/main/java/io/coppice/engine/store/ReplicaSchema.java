package io.coppice.engine.store;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartChange;
import io.coppice.replicated.replica.SchemaHistory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The definition of a replicated table at one moment, and how its parts differ from it. Immutable.
 */
public record ReplicaSchema(CreateTable create, TableDefinition definition, SchemaHistory history) {
  /** What a part has to go through to be as the definition says. */
  public List<Command> changes(LoadedPart part) {
    List<Command> commands = new ArrayList<>();
    try {
      if (!history.changes().isEmpty()) {
        commands.addAll(history.since(part.metadataVersion()));
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "can't read metadata_version.txt of part "
              + part.name()
              + "; check the disk: "
              + IoFailures.describe(e),
          e);
    }
    // An ALTER in the way of 18.16 leaves no commands: the columns tell.
    change(part, commands)
        .columns()
        .forEach(
            (name, column) -> {
              Optional<DataType> type = definition.column(name).map(ColumnDefinition::type);
              if (type.isEmpty() && !name.startsWith("_")) {
                commands.add(new Alter.DropElement(Alter.Element.COLUMN, name, true));
              } else if (type.isPresent()
                  && !type.get().equals(column.wanted())
                  && !ArrowMapping.sameBytes(column.wanted(), type.get())) {
                commands.add(
                    new Alter.ModifyColumn(
                        new Column(
                            name,
                            type,
                            Optional.empty(),
                            Optional.empty(),
                            List.of(),
                            List.of(),
                            Optional.empty(),
                            Map.of()),
                        true,
                        Optional.empty(),
                        Optional.empty()));
              }
            });
    return commands;
  }

  private static PartChange change(LoadedPart part, List<Command> commands) {
    PartChange change = PartChange.none(part.columns());
    for (Command command : commands) {
      change = change.then(command);
    }
    return change;
  }

  /** A part as it reads now, with patches that a ClickHouse replica has written. */
  public LoadedPart seen(Part part, List<Part> patches) {
    return Patches.patched(
        seen(part.loaded().orElseThrow()),
        patches.stream().map(patch -> seen(patch.loaded().orElseThrow())).toList(),
        definition);
  }

  /** A part as it reads now. */
  public LoadedPart seen(LoadedPart part) {
    List<Command> changes = changes(part);
    return changes.isEmpty() ? part : change(part, changes).seen(part, definition);
  }
}
