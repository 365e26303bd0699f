package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.scan.Scan;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Relation;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The columns of the tables that a statement names, as far as this server knows them. No row is
 * read, and no other server is asked.
 */
public final class KnownColumns implements NameScope.Tables {
  /** The table functions whose columns follow from their arguments and the catalog. */
  private static final Pattern LOCAL =
      Pattern.compile(
          "(?i)(numbers|zeros)(_mt)?|generate_?series|values|null|format|merge|dictionary|view");

  private final Context context;

  KnownColumns(Context context) {
    this.context = context;
  }

  /** The scope of a whole statement. */
  public static NameScope scope(Context context) {
    return NameScope.of(new KnownColumns(context));
  }

  /**
   * The columns of a table or a table function.
   *
   * @param visible those that {@code *} stands for
   * @param types of the hidden ones too
   */
  public record Typed(List<OutputColumn> visible, Map<String, DataType> types) {}

  /** The columns of any source, with the errors that reading it would have. */
  public static Typed typed(Context context, Select.Source source) {
    try (Analysis analysis = new Analysis(true)) {
      Relation relation = QueryPlanner.of(context).relation(source, analysis);
      return new Typed(relation.visible(), relation.types());
    } catch (IOException e) {
      throw Subqueries.failed(e);
    }
  }

  /** The tables whose columns a call of {@code merge} has; none for another table function. */
  public static List<TableName> merged(Context context, Select.Source.Function source) {
    return source.call().name().equalsIgnoreCase(MergeFunction.NAME)
        ? MergeTableSource.shown(context, MergeFunction.members(context, source.call()))
        : List.of();
  }

  @Override
  public Optional<Set<String>> columns(Select.Source source) {
    if (source instanceof Select.Source.Table table && !context.isOfSession(table.name())) {
      Optional<TableVersion> stored = context.find(table.name());
      if (stored.isPresent()) {
        Set<String> names = new HashSet<>();
        stored.get().columns().stream()
            .filter(column -> column.defaultKind() != DefaultKind.EPHEMERAL)
            .forEach(column -> names.add(column.name()));
        stored
            .get()
            .present()
            .ifPresent(one -> names.addAll(Scan.virtualColumns(one.definition()).keySet()));
        return Optional.of(names);
      }
    }
    boolean cheap =
        source instanceof Select.Source.Table table
            ? table.name().database().isPresent()
                || !context.inputs().containsKey(table.name().table())
            : LOCAL.matcher(((Select.Source.Function) source).call().name()).matches();
    if (!cheap) {
      return Optional.empty();
    }
    try (Analysis analysis = new Analysis(true)) {
      return Optional.of(QueryPlanner.of(context).relation(source, analysis).types().keySet());
    } catch (EngineException e) {
      if (e.code().kind() != ErrorCode.Kind.USAGE) {
        throw e;
      }
      return Optional.empty(); // only other servers have it, or the query will report the error
    } catch (IOException e) {
      throw Subqueries.failed(e);
    }
  }
}
