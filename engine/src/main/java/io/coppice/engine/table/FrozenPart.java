package io.coppice.engine.table;

import io.coppice.base.disk.Disk;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.name.PartName;
import io.coppice.parts.write.FrozenFile;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What a frozen part says of its table. It is the text of a {@link FrozenFile}, with a line for the
 * name, the origin, the position and each command. The definition follows after an empty line.
 * Immutable.
 *
 * @param name the part's name at the FREEZE
 * @param origin is equal for the tables that number their parts together
 * @param position that of the table's {@link DetachedHistory} at the FREEZE, and then its {@link
 *     ReplicaHooks#schemaMark}
 * @param pending the commands of ALTERs that the part had yet to follow
 * @param create the table's definition after those ALTERs
 */
record FrozenPart(
    String name, String origin, String position, List<Command> pending, CreateTable create) {
  static FrozenPart of(
      TableState table, PartName name, String position, List<Command> pending, CreateTable create) {
    Map<String, Literal> settings = new LinkedHashMap<>(create.settings());
    settings
        .keySet()
        .removeAll(
            List.of(
                TableKeys.DISK.name(),
                TableKeys.STORAGE_POLICY.name())); // another server lacks those
    String shared = table.hooks().sourceId();
    // The tables of several shards can have one UUID, but each has its own log.
    String origin = shared.isEmpty() ? position.substring(0, position.indexOf(' ')) : shared;
    return new FrozenPart(name.text(), origin, position, pending, create.with(settings));
  }

  /** Empty if the part was not frozen, or by ClickHouse or an earlier release. */
  static Optional<FrozenPart> read(Disk part) throws IOException {
    return FrozenFile.read(part).map(text -> text.split("\n", -1)).map(FrozenPart::parse);
  }

  private static FrozenPart parse(String[] lines) {
    List<String> all = List.of(lines);
    int blank = all.indexOf("");
    return new FrozenPart(
        lines[0],
        lines[1],
        lines[2],
        all.subList(3, blank).stream()
            .flatMap(line -> Parser.alterCommands(line).stream())
            .toList(),
        Parser.createTable(String.join("\n", all.subList(blank + 1, all.size()))));
  }

  String schemaMark() {
    String[] fields = position.split(" ", 3);
    return fields.length < 3 ? "" : fields[2];
  }

  String text() {
    return String.join(
        "\n",
        name,
        origin,
        position,
        DetachedHistory.texts(pending).stream()
            .map(line -> line + "\n")
            .collect(Collectors.joining()),
        create.text());
  }
}
