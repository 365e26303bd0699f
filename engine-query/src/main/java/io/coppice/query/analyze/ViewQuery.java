package io.coppice.query.analyze;

import io.coppice.engine.Engine;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.UserAccess;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.FormatKeys;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingKey.Trait;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.text.FormatSetting;
import io.coppice.query.context.Context;
import io.coppice.query.context.ProfileConstraints;
import io.coppice.query.context.SettingChanges;
import io.coppice.query.context.SettingsClauses;
import io.coppice.query.settings.Settings;
import io.coppice.query.system.ViewSecurity;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * The query of a view with the context in which it has its meaning.
 *
 * <p>A view stores the settings of its author that {@linkplain SettingKey#isPartOfMeaning are part
 * of that meaning}. Those that it does not name come from the profile {@code default}, or from its
 * definer's. A reader's settings may {@linkplain Trait#CHANGES_ROWS choose other rows} only if the
 * view has the reader's rights.
 *
 * @param body without the settings that the context has
 */
public record ViewQuery(Context context, Query.Body body) {
  /** The functions that find an object in the current database when they are compiled. */
  private static final Pattern LOOKUP = Pattern.compile("(?i)\\b(dict|joinGet)\\w*\\(");

  private static final Pattern FILES = Pattern.compile("(?i)\\b(file|s3|url)\\(");

  /** A set operator is stored with its mode instead. */
  private static final Set<SettingKey<?>> SET_MODES =
      Set.of(
          QueryKeys.UNION_DEFAULT_MODE,
          QueryKeys.INTERSECT_DEFAULT_MODE,
          QueryKeys.EXCEPT_DEFAULT_MODE);

  /**
   * The settings of a statement, and those at the end of its query that are part of its meaning.
   */
  public static Map<String, Literal> withTrailingSettings(Context context, Query.Body query) {
    Map<String, Literal> trailing = new LinkedHashMap<>(SettingsClauses.of(Query.of(query)));
    trailing.keySet().removeIf(name -> !isPartOfMeaning(name));
    return SettingChanges.apply(context.settings(), trailing, ProfileConstraints.of(context));
  }

  /**
   * A query with its author's settings in the SETTINGS clause of each of its operands.
   *
   * @param view empty if only other servers have it
   */
  public static Query.Body stored(
      Context author, Optional<CreateTable.Source.View> view, Query.Body query) {
    return stored(author, view, query, false);
  }

  /** The same for a view whose columns may be declared. Its files then keep the former types. */
  public static Query.Body stored(
      Context author, Optional<CreateTable.Source.View> view, Query.Body query, boolean declared) {
    Map<String, Literal> unstated =
        view.filter(one -> !one.materialized()).isPresent()
            ? unstated(author.engine(), definer(author, view.get()))
            : Map.of();
    Map<String, Literal> stated = new TreeMap<>(FunctionRules.ofNewView(author, query));
    stated.putAll(
        inference(
            query,
            FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.given(author.settings()).orElse(declared)));
    for (SettingKey<?> key : SettingsRegistry.queryKeys(SettingKey::isPartOfMeaning)) {
      if (key == FormatKeys.COPPICE_INFER_STANDARD_TIMES && !FILES.matcher(query.text(0)).find()) {
        continue; // ClickHouse does not know the setting
      }
      boolean needed =
          !key.agrees(author.settings(), Map.of())
              || !key.agrees(author.settings(), unstated)
              || key.has(Trait.CHANGES_ROWS) && key.given(author.settings()).isPresent();
      boolean ofReader =
          key == QueryKeys.SESSION_TIMEZONE
              && QueryKeys.STANDARD_SQL.in(author.settings())
              && view.filter(one -> !one.materialized() && !hasOwnRights(one)).isPresent();
      if (needed && !ofReader && !SET_MODES.contains(key)) {
        stated.put(key.name(), key.literalIn(author.settings()));
      }
    }
    return withEachOperand(
        query,
        select -> {
          Map<String, Literal> all = new LinkedHashMap<>(select.settings());
          stated.forEach(all::putIfAbsent);
          return select.withSettings(all);
        });
  }

  /** The setting by which a view keeps the guesses that gave its columns, if it may read files. */
  private static Map<String, Literal> inference(Query.Body query, boolean former) {
    return FILES.matcher(query.text(0)).find()
        ? Settings.parse(
            Map.of(
                FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.name(),
                new Literal.StringLiteral(former ? "1" : "0")))
        : Map.of();
  }

  private static Optional<UserAccess> definer(Context author, CreateTable.Source.View view) {
    ViewSecurity security = ViewSecurity.of(view);
    return !security.kind().equals(ViewSecurity.DEFINER)
        ? Optional.empty()
        : security.definer().isEmpty() ? author.user() : security.definer(author.engine());
  }

  /** A query that the engine runs by itself, in a context without a session. */
  public static ViewQuery of(Context context, Query.Body query) {
    Map<String, Literal> stated = stated(query);
    FunctionRules.ofStoredView(query).forEach(stated::putIfAbsent);
    inference(query, true).forEach(stated::putIfAbsent);
    Map<String, Literal> all = new LinkedHashMap<>(context.settings());
    all.putAll(stated);
    return new ViewQuery(stated.isEmpty() ? context : context.under(all), without(query, stated));
  }

  /**
   * The query of a plain view for one of its readers.
   *
   * @param query that of the view, with values for its parameters
   */
  static ViewQuery read(Context reader, TableVersion view, Query.Body query) {
    Permissions rights = ViewSecurity.rightsOf(reader.engine(), view.create(), reader.access());
    boolean isolated = hasOwnRights(view);
    if (isolated) {
      reader.read().noteHiddenValues();
    }
    Context inside = reader.inside(view.name());
    Map<String, Literal> all =
        new LinkedHashMap<>(TableFilters.qualified(reader, inside.database()));
    all.keySet().removeIf(name -> isolated ? changesResult(name) : isFixedByAuthor(name));
    Optional<UserAccess> definer =
        isolated ? view.create().view().flatMap(one -> definer(reader, one)) : Optional.empty();
    all.putAll(unstated(reader.engine(), definer));
    inside = inside.under(all).as(rights);
    // A view names a table without its database only if that was temporary.
    return of(isolated ? inside.readingWhole() : inside.withTemporaryTablesOf(reader), query);
  }

  /** Whether the reader's conditions and settings must not reach the rows that the view hides. */
  static boolean hasOwnRights(TableVersion view) {
    return view.create().view().filter(ViewQuery::hasOwnRights).isPresent();
  }

  private static boolean hasOwnRights(CreateTable.Source.View view) {
    return !view.security().isEmpty() && !ViewSecurity.of(view).kind().equals(ViewSecurity.INVOKER);
  }

  /**
   * This query under the settings of its reader, as far as the view does not name them. ClickHouse
   * and earlier releases stored none, and so their views may need that.
   */
  ViewQuery underSettingsOf(Context reader, Query.Body written) {
    Map<String, Literal> all = new LinkedHashMap<>(context.settings());
    reader.settings().keySet().stream()
        .filter(ViewQuery::isFixedByAuthor)
        .forEach(name -> all.put(name, reader.settings().get(name)));
    return of(context.under(all), written);
  }

  /** Whether its expressions give the same values in the context of a reader with its rights. */
  boolean hasMeaningOf(Context reader) {
    return FunctionRules.agreeOtherwise(context, reader)
        && (context.database().equals(reader.database()) || !LOOKUP.matcher(body.text(0)).find());
  }

  /** Some settings without those by which a reader chooses rows. */
  public static Map<String, Literal> withoutChoiceOfRows(Map<String, Literal> settings) {
    Map<String, Literal> rest = new LinkedHashMap<>(settings);
    rest.keySet().removeIf(name -> SettingsRegistry.has(name, Trait.CHANGES_ROWS));
    return rest;
  }

  public QueryPlanner planner() {
    return QueryPlanner.ofSubqueries(context);
  }

  private static boolean isPartOfMeaning(String name) {
    return SettingsRegistry.queryKey(name).filter(SettingKey::isPartOfMeaning).isPresent();
  }

  private static boolean isFixedByAuthor(String name) {
    return isPartOfMeaning(name) && !SettingsRegistry.has(name, Trait.CHANGES_ROWS);
  }

  private static boolean changesResult(String name) {
    return isPartOfMeaning(name)
        || SettingsRegistry.has(name, Trait.CHANGES_ROWS)
        || FormatSetting.named(name).isPresent();
  }

  /** The values of the settings that a view does not name. */
  private static Map<String, Literal> unstated(Engine engine, Optional<UserAccess> definer) {
    return SettingChanges.ofProfile(
        engine,
        definer,
        name ->
            definer.isPresent()
                ? changesResult(name) && !LimitKeys.READ_OVERFLOW_MODE.names().contains(name)
                : isFixedByAuthor(name));
  }

  /** The settings of meaning on which all operands agree. */
  private static Map<String, Literal> stated(Query.Body query) {
    if (query instanceof Query.Union union) {
      Map<String, Literal> common = stated(union.operands().get(0));
      union.operands().forEach(one -> common.entrySet().retainAll(stated(one).entrySet()));
      return common;
    }
    Map<String, Literal> own = new LinkedHashMap<>(((Select) query).settings());
    own.keySet().removeIf(name -> !isPartOfMeaning(name));
    return own.isEmpty() ? own : new LinkedHashMap<>(Settings.parse(own));
  }

  private static Query.Body without(Query.Body query, Map<String, Literal> settings) {
    return settings.isEmpty()
        ? query
        : withEachOperand(
            query,
            select -> {
              Map<String, Literal> rest = new LinkedHashMap<>(select.settings());
              rest.keySet().removeAll(settings.keySet());
              return select.withSettings(rest);
            });
  }

  private static Query.Body withEachOperand(Query.Body query, UnaryOperator<Select> change) {
    return query instanceof Query.Union union
        ? new Query.Union(
            union.operands().stream().map(one -> withEachOperand(one, change)).toList(),
            union.operators())
        : change.apply((Select) query);
  }
}
