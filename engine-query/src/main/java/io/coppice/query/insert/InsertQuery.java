package io.coppice.query.insert;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.FormatKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.text.FormatSetting;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.rowformat.read.FormerTypes;
import java.io.IOException;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Plans a query whose rows go into existing columns. Its files get the types that earlier releases
 * inferred, so that a program stores the same values as before. They get the present types if the
 * query or the columns fit only those. Other queries try the types in the opposite order.
 * Stateless.
 */
public final class InsertQuery {
  private static final String WAY_OUT =
      "a structure, or "
          + FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.name()
          + " = 0 or 1, decides it";

  private static final String FORMER_NOTE =
      "files are read in the types of earlier releases; " + WAY_OUT;

  /** The errors of a query that was written for other columns. */
  private static final Set<ErrorCode> MISMATCHES =
      Set.of(
          ErrorCode.UNKNOWN_IDENTIFIER,
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          ErrorCode.TYPE_MISMATCH,
          ErrorCode.NO_COMMON_TYPE);

  /** By these a query drops a header or NaN itself. With the present types it gives other rows. */
  private static final Pattern SKIPS_FIRST_ROW = Pattern.compile("\\b(OFFSET 1\\b|LIMIT 1,)");

  private static final Pattern TESTS_FOR_NAN =
      Pattern.compile("(= |IN \\([^()]*|(?i:nullIf)\\([^()]*)'NaN'");

  private InsertQuery() {}

  /**
   * The rows of the query, which the caller closes.
   *
   * @param target none for a file that takes the query's columns
   */
  static Rows plan(Context context, Query.Body query, List<ColumnDefinition> target)
      throws IOException {
    FormerTypes met = new FormerTypes();
    Rows former;
    try {
      former = QueryPlanner.of(context.withFormerTypes(met)).planResult(query);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (!mayFitOthers(e, context, query, met)) {
        throw e;
      }
      return QueryPlanner.of(context).planResult(query);
    }
    Optional<CopiedFields> copied = CopiedFields.of(context, query, former.columns(), target);
    copied.ifPresent(fields -> met.markStoringDefaults(fields::has));
    if (!met.differs()) {
      return former;
    }
    try {
      if (former.columns().size() != target.size()
          || !mayNeedOthers(former.columns(), target)
          || !isRepeatable(context, query, met)
          || !needs(
              target,
              former.columns(),
              presentColumns(context, query),
              context.surroundings().zone(),
              copied,
              !SKIPS_FIRST_ROW.matcher(query.text(0)).find())) {
        context.formats().note("INSERT", FORMER_NOTE);
        return former;
      }
    } catch (IOException | RuntimeException | Error e) {
      former.close();
      throw e;
    }
    former.close();
    context
        .formats()
        .note("INSERT", "files are read as by a SELECT, since the columns fit that; " + WAY_OUT);
    return QueryPlanner.of(context).planResult(query);
  }

  /** A way to plan a query. */
  public interface Planning {
    Rows with(QueryPlanner planner) throws IOException;
  }

  /** Plans a query without a target. Its files get the former types if it was written for those. */
  public static Rows planUntargeted(Context context, Query.Body query, Planning planning)
      throws IOException {
    return planUntargeted(context, query, planning, false);
  }

  /**
   * Plans the query of a new table. Unless it only copies files, it computes what earlier releases
   * stored.
   */
  public static Rows planForNewTable(Context context, Query.Body query, Planning planning)
      throws IOException {
    return planUntargeted(context, query, planning, !copies(query));
  }

  private static boolean copies(Query.Body query) {
    return query instanceof Select select
        && select.items().stream()
            .allMatch(
                item ->
                    item instanceof Expression.Asterisk || item instanceof Expression.Identifier)
        && select.from().orElse(null) instanceof Select.Source.Function source
        && !source.call().name().equalsIgnoreCase("view")
        && select.with().isEmpty()
        && select.joins().isEmpty()
        && Stream.of(
                select.prewhere(),
                select.where(),
                select.having(),
                select.qualify(),
                select.offset())
            .allMatch(Optional::isEmpty);
  }

  private static Rows planUntargeted(
      Context context, Query.Body query, Planning planning, boolean prefersFormer)
      throws IOException {
    FormerTypes met = FormerTypes.unused();
    Rows present;
    try {
      present = planning.with(QueryPlanner.of(context.withFormerTypes(met)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (!mayFitOthers(e, context, query, met)) {
        throw e;
      }
      return planFormer(context, planning).orElseThrow(() -> e);
    }
    if (!met.differs()
        || context.formats().stated(FormatSetting.FORMER_INFERENCE)
        || !(prefersFormer || TESTS_FOR_NAN.matcher(query.text(0)).find())
        || !isRepeatable(context, query, met)) {
      return present;
    }
    present.close();
    Optional<Rows> former = planFormer(context, planning);
    return former.isPresent() ? former.get() : planning.with(QueryPlanner.of(context));
  }

  /** Empty if the query does not fit the former types. */
  private static Optional<Rows> planFormer(Context context, Planning planning) throws IOException {
    try {
      Rows rows = planning.with(QueryPlanner.of(context.withFormerTypes(new FormerTypes())));
      context.formats().note("SELECT", FORMER_NOTE);
      return Optional.of(rows);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (!MISMATCHES.contains(e.code())) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private static boolean mayFitOthers(
      EngineException e, Context context, Query.Body query, FormerTypes met) {
    return met.differs() && MISMATCHES.contains(e.code()) && isRepeatable(context, query, met);
  }

  private static boolean isRepeatable(Context context, Query.Body query, FormerTypes met) {
    String text = query.text(0);
    return !met.readsPipe()
        && Stream.concat(Stream.of("input"), context.inputs().keySet().stream())
            .noneMatch(
                name ->
                    Pattern.compile(
                            "(?i)(FROM|JOIN|IN|,)[\\s(`]+" + Pattern.quote(name) + "(?!\\w)")
                        .matcher(text)
                        .find());
  }

  /** None if the query is valid only with the former types. */
  private static List<OutputColumn> presentColumns(Context context, Query.Body query)
      throws IOException {
    try (Rows rows =
        QueryPlanner.of(context.withFormats(context.formats().withNotes(note -> {})))
            .planResult(query)) {
      return rows.columns();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return List.of();
    }
  }

  private static boolean mayNeedOthers(List<OutputColumn> former, List<ColumnDefinition> target) {
    return IntStream.range(0, target.size())
        .anyMatch(
            i ->
                !former.get(i).name().equals(target.get(i).name())
                    || !isAlike(former.get(i).type(), target.get(i).type()));
  }

  /**
   * Whether the target has the present type wherever it differs, and that changes what is stored.
   */
  private static boolean needs(
      List<ColumnDefinition> target,
      List<OutputColumn> former,
      List<OutputColumn> present,
      ZoneId zone,
      Optional<CopiedFields> copied,
      boolean byNames) {
    if (present.size() != target.size()) {
      return false;
    }
    Optional<String> needing = Optional.empty();
    Optional<String> keeping = Optional.empty();
    boolean instants = false; // they convert from either type

    for (int i = 0; i < target.size(); i++) {
      DataType before = former.get(i).type();
      DataType now = present.get(i).type();
      if (copied.isPresent() && copied.get().hasAllOf(former.get(i)) && isAlike(before, now)) {
        continue; // at most a field has become Nullable
      }
      if (!before.equals(now) && needsWallTime(now, target.get(i).type(), zone)) {
        needing = Optional.of(target.get(i).name());
      } else if (!before.equals(now) && !isAlike(now, target.get(i).type())) {
        keeping = Optional.of(target.get(i).name());
      } else if (!before.equals(now) && before.contains(DataType::isDateTime64)) {
        instants = true;
      } else if (!before.equals(now) && before.bare() != PlainType.STRING) {
        needing = Optional.of(target.get(i).name());
      }
    }
    if (needing.isPresent() && keeping.isPresent()) {
      throw EngineException.of(
          ErrorCode.TYPE_MISMATCH,
          "the column types that are inferred from the files have changed in this"
              + " release, and the target table fits neither set of rules: its column %s needs"
              + " the new types, and its column %s the former types; give the table function a"
              + " structure that lists the types. Or set %s to 0 for the new types, or to 1 for the former ones, and accept that one of the two columns is converted",
          needing.get(),
          keeping.get(),
          FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.name());
    }
    return keeping.isEmpty()
        && (needing.isPresent()
            || instants
            || (byNames && hasNames(present, target) && !hasNames(former, target)));
  }

  /** Whether both types have times in the session's zone, where a local time taken as UTC moves. */
  private static boolean needsWallTime(DataType given, DataType target, ZoneId zone) {
    String name = zone.getId();
    return !name.equals("UTC")
        && given.contains(one -> one.isDateTime64() && one.zone().equals(Optional.of(name)))
        && target.contains(one -> one.isInstant() && one.zone().orElse(name).equals(name));
  }

  private static boolean hasNames(List<OutputColumn> given, List<ColumnDefinition> target) {
    return IntStream.range(0, target.size())
        .allMatch(i -> given.get(i).name().equalsIgnoreCase(target.get(i).name()));
  }

  private static boolean isAlike(DataType given, DataType target) {
    DataType a = given.bare();
    DataType b = target.bare();
    return a.isContainer()
        ? a.kind() == b.kind()
            && a.children().size() == b.children().size()
            && IntStream.range(0, a.children().size())
                .allMatch(i -> isAlike(a.children().get(i), b.children().get(i)))
        : a.equals(b)
            || (a.isTimeOrTime64() && b.isTimeOrTime64())
            || (a == PlainType.STRING && b.isJson());
  }
}
