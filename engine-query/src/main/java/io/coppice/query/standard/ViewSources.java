package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Dialect;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.parse.Script;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.context.Context;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The statements that made views. A view's translation suits the types that its tables had. So the
 * view keeps its statement, and is translated again when one of those types changes. The statement
 * is the query's setting {@code log_comment}, which ClickHouse accepts too. Stateless.
 */
public final class ViewSources {
  /** The version of the format, the zone of the statement's literals, and the statement. */
  private static final Pattern SOURCE =
      Pattern.compile("coppice_source (?:1|2 (\\S+)): (.*)", Pattern.DOTALL);

  /** A column of a table in a translation, where the table's alias ends with a number. */
  private static final Pattern COLUMN =
      Pattern.compile("`([^`]*)#\\d+`\\.(?!_c\\d)(`(?:[^`\\\\]|\\\\.)*+`|\\w+)");

  private ViewSources() {}

  /**
   * A translated query with the statement of its view. The arguments of a table function may be
   * secrets, so such a view keeps none.
   */
  static Select kept(Select translation, CreateTable written, ZoneId zone) {
    return written.settings().get(StandardNodes.SOURCE) instanceof Literal.StringLiteral text
            && QueryTables.of(translation).functions().isEmpty()
        ? translation.withSetting(
            ServerKeys.LOG_COMMENT.name(),
            new Literal.StringLiteral(
                "coppice_source 2 "
                    + (PinnedSettings.isUtc(zone) ? "UTC" : zone.getId())
                    + ": "
                    + text.value()))
        : translation;
  }

  /**
   * The views that use a column whose type a translated statement sets. Each follows its inputs.
   */
  public static List<TableName> affected(Context context, Statement bound) {
    Set<TableName> views = new LinkedHashSet<>();
    if (bound instanceof Alter alter) {
      for (Alter.Command command : alter.commands()) {
        if (command instanceof Alter.ModifyColumn modify && modify.column().type().isPresent()) {
          addUsers(
              context,
              alter.table().in(context.database()),
              List.of(modify.column().name()),
              views);
        }
      }
    }
    return views.stream().filter(view -> source(create(context, view)).isPresent()).toList();
  }

  /**
   * Refuses a new type for a column if a view that uses it cannot be translated again.
   *
   * @param local whether the ALTER runs on this server alone
   */
  static void requireFollowing(Context context, TableName table, String column, boolean local) {
    Set<TableName> views = new LinkedHashSet<>();
    addUsers(context, table, List.of(column), views);
    for (TableName view : views) {
      if (!local || source(create(context, view)).isEmpty()) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "the type change is refused: view %s uses column %s and keeps its old type, so"
                + " the view would truncate the values; drop the view, change the type, and"
                + " create the view again",
            view.text(),
            column);
      }
      translated(context, view);
    }
  }

  private static void addUsers(
      Context context, TableName table, List<String> columns, Set<TableName> views) {
    CatalogVersion catalog = context.engine().snapshots().catalog();
    for (TableName name : catalog.names().toList()) {
      CreateTable user = catalog.require(name).create();
      if (user.view().filter(view -> uses(view, table, columns)).isPresent()) {
        views.remove(name);
        views.add(name);
        if (!user.view().orElseThrow().materialized()) {
          addUsers(context.inside(name), name, names(user), views); // inside refuses a cycle
        }
      }
    }
  }

  private static boolean uses(CreateTable.Source.View view, TableName table, List<String> columns) {
    return (view.to().equals(Optional.of(table))
            || QueryTables.of(view.body()).all().contains(table))
        && columns.stream().anyMatch(column -> ReadTypes.mentions(view.body().text(0), column));
  }

  private static CreateTable create(Context context, TableName view) {
    return context.engine().snapshots().catalog().require(view).create();
  }

  private static Optional<Matcher> source(CreateTable view) {
    return body(view) instanceof Select select
            && select.settings().get(ServerKeys.LOG_COMMENT.name())
                instanceof Literal.StringLiteral text
        ? Optional.of(SOURCE.matcher(text.value())).filter(Matcher::matches)
        : Optional.empty();
  }

  private static List<String> names(CreateTable view) {
    return view.columns().stream().map(Column::name).toList();
  }

  private static Query.Body body(CreateTable view) {
    return view.view().orElseThrow().body();
  }

  /** A context with the zone and the settings that a view had from its author, and no others. */
  public static Context ofAuthor(Context context, TableName name) {
    CreateTable view = create(context, name);
    Map<String, Literal> settings = new LinkedHashMap<>(context.settings());
    Map<String, Literal> stored = ((Select) body(view)).settings();
    for (SettingKey<?> key : SettingsRegistry.queryKeys(SettingKey::isPartOfMeaning)) {
      if (key != QueryKeys.STANDARD_SQL) {
        settings.compute(key.name(), (setting, own) -> stored.get(setting));
      }
    }
    source(view)
        .map(source -> source.group(1))
        .ifPresent(
            zone ->
                settings.put(QueryKeys.SESSION_TIMEZONE.name(), new Literal.StringLiteral(zone)));
    return StandardStatements.context(context.under(settings), view, false);
  }

  /** The statement that replaces a view by its translation for the present types. */
  public static CreateTable translated(Context context, TableName name) {
    CreateTable stored = create(context, name);
    try {
      Statement parsed =
          Script.one(source(stored).orElseThrow().group(2), Dialect.STANDARD).statement();
      CreateTable written =
          (CreateTable) (parsed instanceof OnCluster on ? on.statement() : parsed);
      CreateTable bound =
          new CreateBinder(
                  new Binding(ofAuthor(context, name).inside(name)),
                  written.named(false, name, Optional.empty()),
                  false)
              .bind();
      return bound
          .from(
              Optional.of(
                  stored
                      .view()
                      .orElseThrow()
                      .with(sameColumns((Select) body(bound), stored), Optional.empty())))
          .withComment(stored.comment())
          .replacing(true, false);
    } catch (EngineException e) {
      throw new EngineException(
          e.code(),
          "view %s cannot follow a new type; create it again: %s"
              .formatted(name.text(), e.getMessage()),
          e);
    }
  }

  /**
   * An asterisk stands for the columns that its table had when the view was made. A later column
   * must not get into a subquery's asterisk, or take a name that meant another.
   */
  private static Query.Body sameColumns(Select query, CreateTable stored) {
    List<String> names = names(stored);
    List<Expression> items =
        query.items().stream()
            .filter(
                item -> item instanceof Expression.Aliased named && names.contains(named.alias()))
            .toList();
    Query.Body same =
        QueryTables.of(query.withItems(query.with(), items))
            .in(stored.database().orElseThrow(), any -> true);
    if (items.size() != names.size()
        || query.distinct() && items.size() != query.items().size()
        || !columnsOf(body(stored)).containsAll(columnsOf(same))
        || !QueryTables.of(same).all().equals(QueryTables.of(body(stored)).all())) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the view's original CREATE statement would now read other tables or columns"
              + " than when the view was created");
    }
    return same;
  }

  private static Set<String> columnsOf(Query.Body translation) {
    return COLUMN
        .matcher(translation.text(0))
        .results()
        .map(column -> column.group(1) + "." + column.group(2))
        .collect(Collectors.toSet());
  }
}
