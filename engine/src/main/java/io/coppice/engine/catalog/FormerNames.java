package io.coppice.engine.catalog;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The renames that a view, a dictionary, a Buffer table or an SQL function has followed.
 *
 * <pre>
 * former_names.txt, in the view's directory
 *
 * format version: 1
 * LABEL                          an empty line if there is none
 * NAME \t FORMER-NAME …          for each table that the view has followed to another name
 * </pre>
 *
 * @param label identifies the view's blocks instead of its name: its first name, made unique
 * @param tables the former names, the oldest first, by the present ones
 */
public record FormerNames(Optional<String> label, Map<TableName, List<TableName>> tables) {
  public static final FormerNames NONE = new FormerNames(Optional.empty(), Map.of());

  private static final String FILE = "former_names.txt";
  private static final String HEAD = "format version: 1";
  private static final int LIMIT_BYTES = 1 << 20;

  /** Reads the file in the directory of a view, if there is one. */
  public static FormerNames read(Disk directory) throws IOException {
    return read(directory, FILE);
  }

  /** Reads a file, if it exists. */
  public static FormerNames read(Disk disk, String path) throws IOException {
    if (!disk.exists(path)) {
      return NONE;
    }
    return parse(
        new String(disk.readAll(path, LIMIT_BYTES), StandardCharsets.UTF_8), disk.describe(path));
  }

  /** The names in the text of their file, which is at a place. */
  public static FormerNames parse(String text, String place) {
    List<String> lines = text.lines().toList();
    if (lines.size() < 2 || !lines.get(0).equals(HEAD)) {
      throw damaged(place);
    }
    Map<TableName, List<TableName>> tables = new LinkedHashMap<>();
    for (String line : lines.subList(2, lines.size())) {
      String[] names = line.split("\t", -1);
      if (names.length < 2) {
        throw damaged(place);
      }
      tables.put(
          Parser.tableName(names[0]), Stream.of(names).skip(1).map(Parser::tableName).toList());
    }
    return new FormerNames(Optional.of(lines.get(1)).filter(label -> !label.isEmpty()), tables);
  }

  private static EngineException damaged(String place) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s is damaged, or a newer release wrote it: expected a list of names in format"
            + " version 1. Use that release, or delete the file; the view then forgets the renames"
            + " that it has followed, and uses the tables that it names now",
        place);
  }

  /** The file's content by its name. */
  public Map<String, String> file() {
    return Map.of(FILE, text());
  }

  public String text() {
    StringBuilder text = new StringBuilder(HEAD + "\n" + label.orElse("") + "\n");
    tables.forEach(
        (name, former) ->
            text.append(
                former.stream()
                    .map(TableName::text)
                    .collect(Collectors.joining("\t", name.text() + "\t", "\n"))));
    return text.toString();
  }

  /** Whether one of the former names is among some. */
  public boolean includes(Predicate<TableName> names) {
    return tables.values().stream().flatMap(List::stream).anyMatch(names);
  }

  /**
   * Gives the name that a definition has for each of its tables after a statement.
   *
   * @param given whether the statement gives a table this name
   * @param forGood renames of databases, which the definition never undoes
   * @param former gets the former names of each table that is asked for
   */
  public UnaryOperator<TableName> following(
      Map<TableName, TableName> moves,
      Predicate<TableName> given,
      UnaryOperator<String> forGood,
      Map<TableName, List<TableName>> former) {
    return name -> {
      List<TableName> names =
          Stream.concat(tables.getOrDefault(name, List.of()).stream(), Stream.of(name))
              .map(one -> TableName.of(forGood.apply(one.database().orElseThrow()), one.table()))
              .collect(Collectors.toCollection(ArrayList::new));
      TableName now = next(names, moves, given);
      if (!names.isEmpty()) {
        former.put(now, List.copyOf(names));
      }
      return now;
    };
  }

  /**
   * The name that a definition has for one of its tables after a statement.
   *
   * @param names all that it has had for it, the present one last; the former ones are left
   */
  private static TableName next(
      List<TableName> names, Map<TableName, TableName> moves, Predicate<TableName> given) {
    TableName present = names.get(names.size() - 1);
    TableName followed = moves.getOrDefault(present, present);
    for (int i = names.size() - 1; i >= 0; i--) {
      TableName name = names.get(i);
      if (given.test(name) && (name.equals(present) || !name.equals(followed))) {
        names.subList(i, names.size()).clear();
        names.removeIf(given);
        return name;
      }
    }
    names.removeIf(followed::equals);
    return followed;
  }

  public String labelOf(TableName view) {
    return label.orElseGet(view::text);
  }

  /** The text that a Replicated database stores; empty if there is nothing to remember. */
  public String stored() {
    return equals(NONE) ? "" : text();
  }
}
