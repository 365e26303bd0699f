package io.coppice.backup.run;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.FilteredReads;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Renames the CREATE statements of tables and views. Stateless. */
public final class Definitions {
  private static final String WORD = "(?:`(?:[^`\\\\]|\\\\.)*+`|\\w++)";
  private static final Pattern HEAD =
      Pattern.compile(
          "\\s*(?:CREATE|ATTACH)\\s+(?<kind>(?:MATERIALIZED |LIVE |WINDOW )?\\w+)\\s+"
              + WORD
              + "(?:\\."
              + WORD
              + ")?(?:\\s+UUID\\s+'(?<uuid>[0-9a-fA-F-]{36})')?(?<rest>.*)",
          Pattern.DOTALL);
  private static final Pattern ENGINE = Pattern.compile("(?i)\\bENGINE\\s*=\\s*(\\w+)");

  /** A string or a quoted name. */
  private static final String QUOTED =
      "'(?:[^'\\\\]|\\\\.)*+'|`(?:[^`\\\\]|\\\\.)*+`|\"(?:[^\"\\\\]|\\\\.)*+\"";

  /** Quoted text, which is skipped, or a table as ClickHouse prints it in a view. */
  private static final Pattern REFERENCE =
      Pattern.compile(QUOTED + "|\\b(FROM|JOIN|TO|IN)(\\s+\\(?)(" + WORD + "\\." + WORD + ")");

  private Definitions() {}

  private static Matcher head(String text) {
    Matcher head = HEAD.matcher(text);
    if (!head.matches()) {
      throw new EngineException(
          ErrorCode.BACKUP_DAMAGED,
          "the backup is damaged: one of its definitions is not a CREATE statement;"
              + " restore another backup");
    }
    return head;
  }

  /** A statement without what is quoted or in parentheses, where users' words can be. */
  private static String outline(String text) {
    StringBuilder outline = new StringBuilder();
    int depth = 0;
    for (char c : text.replaceAll(QUOTED, "_").toCharArray()) {
      depth -= c == ')' ? 1 : 0;
      if (depth == 0) {
        outline.append(c);
      }
      depth += c == '(' ? 1 : 0;
    }
    return outline.toString();
  }

  /**
   * Whether the engine of a table or database has the macro {@code {uuid}} in its ZooKeeper path.
   */
  public static boolean pathHasUuid(Definition engine) {
    return engine.name().startsWith("Replicated")
        && (engine.arguments().isEmpty()
            || !(engine.arguments().get(0) instanceof Literal.StringLiteral path)
            || path.value().contains("{uuid}"));
  }

  /** The UUID in a definition. */
  public static Optional<UUID> uuid(String text) {
    return Optional.ofNullable(head(text).group("uuid")).map(UUID::fromString);
  }

  /**
   * Whether a definition is that of a MergeTree or Distributed table, or of a view that has one.
   */
  static boolean isOfTable(String text) {
    Matcher engine = ENGINE.matcher(outline(text));
    return head(text).group("kind").matches("TABLE|MATERIALIZED VIEW")
        && engine.find()
        && engine.group(1).matches("\\w*MergeTree|Distributed");
  }

  /** A view, or a table of engine Null, Memory or Merge, if its text is understood. */
  static Optional<CreateTable> partless(String text) {
    try {
      return Optional.of(Parser.createTable(text))
          .filter(
              create ->
                  create.dictionary().isPresent()
                      || (create
                              .view()
                              .filter(
                                  view ->
                                      !create.columns().isEmpty()
                                          || QueryTables.isParameterized(view.body()))
                              .isPresent()
                          && create.engine().isEmpty())
                      || create
                              .engine()
                              .filter(engine -> engine.name().matches("Null|Memory|Merge|Buffer"))
                              .isPresent()
                          && create.settings().isEmpty());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  /** Whether it is a materialized view that keeps its rows in a table of its own. */
  public static boolean hasInnerTable(String text) {
    Matcher head = head(text);
    return head.group("kind").equals("MATERIALIZED VIEW")
        && !outline(head.group("rest")).matches("(?s)[^(]*\\bTO\\s+(?!INNER UUID).*");
  }

  /** Renames the tables that the definition or the mutations of a table name. */
  static TableReferences references(
      TableName source,
      Selection.Renaming renaming,
      Function<TableName, Optional<CreateTable>> definitions) {
    return new TableReferences(
        source.database().orElseThrow(),
        renaming.of(source).database().orElseThrow(),
        renaming::of,
        renaming::of,
        definitions);
  }

  /**
   * Refuses new names under which a selected view would filter other reads.
   *
   * @param mayFilter false for a selected table that is known to have no filters
   * @param selected the definitions of the selected tables, by their former names
   * @param present the definitions of this server
   */
  static void requireSameFilters(
      Selection selection,
      Predicate<TableName> mayFilter,
      Function<TableName, Optional<CreateTable>> selected,
      Function<TableName, Optional<CreateTable>> present,
      ErrorCode code) {
    Selection.Renaming renaming = selection.renaming();
    Map<TableName, TableName> names = new LinkedHashMap<>();
    selection.tables().forEach(item -> names.put(item.name(), renaming.of(item.name())));
    Map<TableName, TableName> sources = new HashMap<>();
    names.forEach((from, to) -> sources.put(to, from));
    if (names.keySet().stream().allMatch(name -> name.equals(names.get(name)))) {
      return;
    }
    FilteredReads reads =
        new FilteredReads(
            name -> (names.containsKey(name) ? selected : present).apply(name),
            name ->
                sources.containsKey(name)
                    ? selected
                        .apply(sources.get(name))
                        .map(
                            create ->
                                references(sources.get(name), renaming, selected).renamed(create))
                    : present.apply(name),
            name -> names.getOrDefault(name, name));
    String remedy = "set " + BackupSettings.ALLOW_CHANGED_FILTERS + " = 1";
    names.keySet().stream()
        .filter(mayFilter)
        .forEach(name -> reads.requireSame(name, code, remedy));
  }

  /** A table under its new name. It follows the tables that are renamed with it. */
  static CreateTable renamed(
      CreateTable create,
      TableName source,
      Selection.Renaming renaming,
      Function<TableName, Optional<CreateTable>> definitions) {
    CreateTable named =
        references(source, renaming, definitions)
            .renamed(create.named(false, renaming.of(source), create.uuid()));
    if (named.engine().isEmpty()) {
      return named;
    }
    Definition engine = named.engine().get();
    List<Expression> arguments = new ArrayList<>(engine.arguments());
    if (engine.name().equals("Distributed")
        && arguments.size() > 2
        && arguments.get(1) instanceof Literal.StringLiteral database
        && arguments.get(2) instanceof Literal.StringLiteral table) {
      TableName remote = TableName.of(database.value(), table.value());
      TableName moved = remote.equals(source) ? remote : renaming.of(remote);
      arguments.set(1, new Literal.StringLiteral(moved.database().orElseThrow()));
      arguments.set(2, new Literal.StringLiteral(moved.table()));
      return named.with(new Definition(engine.name(), arguments));
    }
    return named;
  }

  /**
   * A replicated table that is restored under another name gets another path, so that it does not
   * join the original. The path depends only on the name, so all replicas choose the same.
   */
  static CreateTable withOwnPath(CreateTable create) {
    if (create.engine().isEmpty()) {
      return create;
    }
    Definition engine = create.engine().orElseThrow();
    List<Expression> arguments = new ArrayList<>(engine.arguments());
    if (engine.name().startsWith("Replicated")
        && arguments.size() > 1
        && arguments.get(0) instanceof Literal.StringLiteral path
        && !path.value().matches("(?s).*\\{(uuid|table)}.*")) {
      String suffix =
          FileNames.escape(create.database().orElseThrow())
              + "."
              + FileNames.escape(create.table());
      arguments.set(
          0, new Literal.StringLiteral(path.value().replaceFirst("/+$", "") + "-" + suffix));
      return create.with(new Definition(engine.name(), arguments));
    }
    return create;
  }

  /**
   * A definition that Coppice keeps as text, with another beginning and renamed references.
   *
   * @param verb CREATE or ATTACH
   */
  static String rewritten(
      String text, String verb, String name, Optional<UUID> uuid, Selection.Renaming renaming) {
    Matcher head = head(text);
    String rest =
        REFERENCE
            .matcher(head.group("rest"))
            .replaceAll(
                found ->
                    Matcher.quoteReplacement(
                        found.group(1) == null
                            ? found.group()
                            : found.group(1)
                                + found.group(2)
                                + renaming.of(Parser.tableName(found.group(3))).text()));
    return verb
        + " "
        + head.group("kind")
        + " "
        + name
        + uuid.map(id -> " UUID '" + id + "'").orElse("")
        + rest;
  }
}
