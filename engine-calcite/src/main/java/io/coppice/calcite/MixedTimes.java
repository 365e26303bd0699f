package io.coppice.calcite;

import io.coppice.language.type.DataType;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.calcite.config.CalciteConnectionConfig;
import org.apache.calcite.plan.RelOptCluster;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Aggregate;
import org.apache.calcite.rel.core.Correlate;
import org.apache.calcite.rel.core.CorrelationId;
import org.apache.calcite.rel.core.Filter;
import org.apache.calcite.rel.core.Join;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rel.core.SetOp;
import org.apache.calcite.rel.core.Sort;
import org.apache.calcite.rel.core.Uncollect;
import org.apache.calcite.rel.logical.LogicalAsofJoin;
import org.apache.calcite.rel.logical.LogicalJoin;
import org.apache.calcite.rel.logical.LogicalProject;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexCorrelVariable;
import org.apache.calcite.rex.RexFieldAccess;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexOver;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.rex.RexSubQuery;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.rex.RexWindow;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlOperator;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;

/**
 * Lets a wall-clock time meet an instant in the zone of the connection, as in Coppice's own SQL. A
 * schema shows both the times without a zone and the instants in UTC as TIMESTAMP, so only its
 * origin tells what a TIMESTAMP is. Each expression keeps its type. Nothing may have been pushed
 * into the scans of the plan.
 */
final class MixedTimes {
  private static final Set<SqlOperator> WALL_CLOCKS =
      Set.of(
          SqlStdOperatorTable.CURRENT_TIMESTAMP,
          SqlStdOperatorTable.LOCALTIMESTAMP,
          WideTime.TO_WALL);

  private static final Set<SqlKind> CHOOSING = Set.of(SqlKind.CASE, SqlKind.COALESCE);
  private static final Set<SqlKind> NEIGHBOURS = Set.of(SqlKind.LAG, SqlKind.LEAD);
  private static final Set<SqlKind> COMBINING = Set.of(SqlKind.SEARCH, SqlKind.MINUS);

  /** What a value is. Where two kinds meet, the result has the later one. */
  enum Kind {
    /** No time, or a constant, which is taken for what it meets. */
    OPEN,
    WALL,
    INSTANT;

    static Kind of(DataType type) {
      if (type.contains(DataType::isWithoutZone)) {
        return WALL;
      }
      return type.contains(DataType::isInstant) ? INSTANT : OPEN;
    }

    static Kind joined(Stream<Kind> kinds) {
      return kinds.max(Comparator.naturalOrder()).orElse(OPEN);
    }
  }

  private final RexBuilder rex;
  private final ZoneId zone;

  /** The outer rows of the correlated subqueries that were entered. */
  private final Map<CorrelationId, RelNode> outerRows = new HashMap<>();

  MixedTimes(RelOptCluster cluster) {
    this.rex = cluster.getRexBuilder();
    this.zone =
        cluster
            .getPlanner()
            .getContext()
            .maybeUnwrap(CalciteConnectionConfig.class)
            .map(CalciteConnectionConfig::timeZone)
            .map(TimeZone::getTimeZone)
            .orElseGet(TimeZone::getDefault)
            .toZoneId();
  }

  /** Converts wherever the two kinds meet. */
  RelNode everywhere(RelNode plan) {
    return converted(plan, true);
  }

  /** Gives each field times of one kind, and leaves the comparisons and differences as they are. */
  RelNode alternatives(RelNode plan) {
    return converted(plan, false);
  }

  private RelNode converted(RelNode node, boolean comparisons) {
    if (!readsCoppice(node)) {
      return node;
    }
    enter(node);
    List<RelNode> below =
        node.getInputs().stream().map(one -> converted(one, comparisons)).toList();
    RelNode visited = below.equals(node.getInputs()) ? node : node.copy(node.getTraitSet(), below);
    if (visited instanceof SetOp) {
      for (int i = 0; i < node.getRowType().getFieldCount(); i++) {
        visited = kind(visited, i) == Kind.INSTANT ? fieldAs(Kind.INSTANT, visited, i) : visited;
      }
    }
    List<RelNode> inputs = visited.getInputs();
    RexShuttle conversion =
        new RexShuttle() {
          @Override
          public RexNode visitCall(RexCall written) {
            RexCall call = (RexCall) super.visitCall(written);
            if (changesZone(call)) {
              return as(kind(call, inputs), call, inputs);
            }
            List<Kind> kinds = call.operands.stream().map(one -> kind(one, inputs)).toList();
            boolean compares = call.isA(SqlKind.BINARY_COMPARISON) || call.isA(COMBINING);
            if (!(call.isA(CHOOSING) || (comparisons && compares))
                || !kinds.containsAll(List.of(Kind.WALL, Kind.INSTANT))) {
              return call;
            }
            return call.isA(SqlKind.SEARCH)
                ? RexUtil.expandSearch(rex, null, written).accept(this)
                : withOperands(written, one -> as(Kind.INSTANT, one.accept(this), inputs));
          }

          // The default of lag or lead is an alternative of its value.
          @Override
          public RexNode visitOver(RexOver written) {
            RexOver over = (RexOver) super.visitOver(written);
            List<Kind> kinds = over.operands.stream().map(one -> kind(one, inputs)).toList();
            if (!over.isA(NEIGHBOURS) || !kinds.containsAll(List.of(Kind.WALL, Kind.INSTANT))) {
              return over;
            }
            RexWindow window = over.getWindow();
            return rex.makeOver(
                over.getType(),
                over.getAggOperator(),
                over.operands.stream().map(one -> as(Kind.INSTANT, one, inputs)).toList(),
                window.partitionKeys,
                window.orderKeys,
                window.getLowerBound(),
                window.getUpperBound(),
                window.getExclude(),
                window.isRows(),
                true,
                false,
                over.isDistinct(),
                over.ignoreNulls());
          }
        };
    if (visited instanceof LogicalAsofJoin join) {
      return asofJoin(join, conversion);
    }
    RelNode mixed = visited.accept(conversion);
    return visited instanceof LogicalJoin join ? Planning.withPlainKeys(join, (Join) mixed) : mixed;
  }

  /** Its conditions may compare only fields, so each input computes its side of them. */
  private RelNode asofJoin(LogicalAsofJoin join, RexShuttle conversion) {
    List<RexNode> written = new ArrayList<>(RelOptUtil.conjunctions(join.getCondition()));
    written.add(join.getMatchCondition());
    List<RexNode> conditions = conversion.visitList(written);
    if (conditions.equals(written)) {
      return join;
    }
    int leftCount = join.getLeft().getRowType().getFieldCount();
    int count = join.getRowType().getFieldCount();
    int added = conditions.size();
    List<RexNode> left = new ArrayList<>(rex.identityProjects(join.getLeft().getRowType()));
    List<RexNode> right = new ArrayList<>(rex.identityProjects(join.getRight().getRowType()));
    UnaryOperator<RexNode> asField =
        side -> {
          if (RelOptUtil.InputFinder.bits(side).length() <= leftCount) {
            left.add(side);
            return rex.makeInputRef(side.getType(), left.size() - 1);
          }
          right.add(RexUtil.shift(side, -leftCount));
          return rex.makeInputRef(side.getType(), leftCount + added + right.size() - 1);
        };
    List<RexNode> plain =
        conditions.stream().map(one -> withOperands((RexCall) one, asField)).toList();
    RelNode joined =
        join.copy(
            join.getTraitSet(),
            RexUtil.composeConjunction(rex, plain.subList(0, added - 1)),
            plain.get(added - 1),
            project(join.getLeft(), left),
            project(join.getRight(), right));
    List<RexInputRef> own =
        IntStream.range(0, count)
            .mapToObj(i -> rex.makeInputRef(joined, i < leftCount ? i : i + added))
            .toList();
    return LogicalProject.create(joined, List.of(), own, join.getRowType(), Set.of());
  }

  private static RelNode project(RelNode input, List<RexNode> values) {
    return LogicalProject.create(input, List.of(), values, (List<String>) null, Set.of());
  }

  /**
   * The type in which timestamps of both types meet. Calcite would take that of the first, and so
   * cut digits or put instants on a wall clock.
   */
  static Optional<RelDataType> commonType(List<RelDataType> all, RelDataTypeFactory types) {
    List<RelDataType> times = all.stream().filter(one -> !SqlTypeUtil.isNull(one)).toList();
    if (!times.stream().allMatch(WideTime::isTimestamp)
        || times.stream().map(RelDataType::getSqlTypeName).distinct().count() < 2) {
      return Optional.empty();
    }
    RelDataType instant =
        types.createSqlType(
            SqlTypeName.TIMESTAMP_WITH_LOCAL_TIME_ZONE,
            times.stream().mapToInt(RelDataType::getPrecision).max().orElseThrow());
    return Optional.of(
        types.createTypeWithNullability(instant, all.stream().anyMatch(RelDataType::isNullable)));
  }

  /** A plan over other sources stays as it is, so that it can be pushed into them. */
  private static boolean readsCoppice(RelNode node) {
    return node instanceof CoppiceScan
        || node.getInputs().stream().anyMatch(MixedTimes::readsCoppice);
  }

  /**
   * Rewrites only the casts between the two types, such as those that Calcite adds to an INSERT.
   */
  RelNode casts(RelNode plan) {
    List<RelNode> inputs = plan.getInputs().stream().map(this::casts).toList();
    return (inputs.equals(plan.getInputs()) ? plan : plan.copy(plan.getTraitSet(), inputs))
        .accept(
            new RexShuttle() {
              @Override
              public RexNode visitCall(RexCall written) {
                RexCall call = (RexCall) super.visitCall(written);
                return changesZone(call) ? as(kind(call, inputs), call, inputs) : call;
              }
            });
  }

  private void enter(RelNode node) {
    node.getVariablesSet().forEach(id -> outerRows.put(id, node.getInput(0)));
  }

  private static RexNode withOperands(RexCall call, UnaryOperator<RexNode> change) {
    return call.clone(call.getType(), call.operands.stream().map(change).toList());
  }

  /** Converts a field where it is computed, and so in each input of a UNION by itself. */
  RelNode fieldAs(Kind wanted, RelNode node, int field) {
    if (node instanceof SetOp
        || (node instanceof Sort sort && !sort.getCollation().getKeys().contains(field))) {
      List<RelNode> inputs =
          node.getInputs().stream().map(input -> fieldAs(wanted, input, field)).toList();
      return inputs.equals(node.getInputs()) ? node : node.copy(node.getTraitSet(), inputs);
    }
    Project project =
        node instanceof Project own
            ? own
            : LogicalProject.create(
                node,
                List.of(),
                rex.identityProjects(node.getRowType()),
                node.getRowType(),
                Set.of());
    List<RexNode> values = new ArrayList<>(project.getProjects());
    values.set(field, as(wanted, values.get(field), project.getInputs()));
    return values.equals(project.getProjects())
        ? node
        : project.copy(project.getTraitSet(), project.getInput(), values, project.getRowType());
  }

  /** A timestamp as one of some kind. Any other expression stays as it is. */
  RexNode as(Kind wanted, RexNode time, List<RelNode> inputs) {
    return as(wanted, time, Kind.OPEN, inputs);
  }

  /**
   * @param beside the kind that a constant is taken for
   */
  private RexNode as(Kind wanted, RexNode time, Kind beside, List<RelNode> inputs) {
    Kind own = kind(time, inputs);
    Kind kind = own == Kind.OPEN && !RexUtil.isNull(time) ? beside : own;
    if (wanted == Kind.OPEN || kind == Kind.OPEN || !WideTime.isTimestamp(time.getType())) {
      return time;
    }
    if (time.isA(CHOOSING)) {
      return withOperands((RexCall) time, one -> as(wanted, one, kind, inputs));
    }
    RexNode source = beforeChangeOfZone(time);
    Kind given = kind(source, inputs);
    if (given == Kind.OPEN || source.equals(time)) {
      return kind == wanted || zone.normalized().equals(ZoneOffset.UTC)
          ? time
          : shifted(wanted, time, time, zone);
    }
    return shifted(wanted, source, time, given == wanted ? ZoneOffset.UTC : zone);
  }

  private RexNode shifted(Kind wanted, RexNode source, RexNode like, ZoneId by) {
    RelDataTypeFactory types = rex.getTypeFactory();
    RelDataType type =
        types.createTypeWithNullability(
            types.createSqlType(like.getType().getSqlTypeName(), source.getType().getPrecision()),
            like.getType().isNullable());
    RexNode shifted =
        rex.makeCall(
            type,
            wanted == Kind.WALL ? WideTime.TO_WALL : WideTime.TO_INSTANT,
            List.of(source, rex.makeLiteral(by.getId())));
    return rex.ensureType(like.getType(), shifted, false);
  }

  /** What a time was before a change of its zone, which cannot be undone where clocks go back. */
  private static RexNode beforeChangeOfZone(RexNode time) {
    if (!(time instanceof RexCall call)) {
      return time;
    }
    // A cast around the call only changes the precision.
    return changesZone(call)
        ? call.operands.get(0)
        : WideTime.inside(WideTime.TO_WALL, call.isA(SqlKind.CAST) ? call.operands.get(0) : call)
            .orElse(time);
  }

  private static boolean changesZone(RexCall call) {
    RelDataType from = call.isA(SqlKind.CAST) ? call.operands.get(0).getType() : call.getType();
    return WideTime.isTimestamp(from)
        && WideTime.isTimestamp(call.getType())
        && from.getSqlTypeName() != call.getType().getSqlTypeName();
  }

  /** A field of one of several inputs. The node is null if none has it. */
  private record Field(RelNode node, int index) {
    static Field of(int index, List<RelNode> inputs) {
      int rest = index;
      for (RelNode input : inputs) {
        if (rest < input.getRowType().getFieldCount()) {
          return new Field(input, rest);
        }
        rest -= input.getRowType().getFieldCount();
      }
      return new Field(null, rest);
    }
  }

  private Kind kind(RexNode value, List<RelNode> inputs) {
    if (value.getType().getSqlTypeName() == SqlTypeName.TIMESTAMP_WITH_LOCAL_TIME_ZONE) {
      return Kind.INSTANT;
    } else if (!WideTime.hasTimes(value.getType())) {
      return Kind.OPEN;
    } else if (value instanceof RexInputRef ref) {
      Field field = Field.of(ref.getIndex(), inputs);
      return kind(field.node, field.index);
    } else if (value instanceof RexFieldAccess access
        && access.getReferenceExpr() instanceof RexCorrelVariable outer
        && outerRows.containsKey(outer.id)) {
      Field field = Field.of(access.getField().getIndex(), List.of(outerRows.get(outer.id)));
      return kind(field.node, field.index);
    } else if (value instanceof RexSubQuery query) {
      return kind(query.rel, 0);
    } else if (!(value instanceof RexCall call)) {
      return Kind.OPEN;
    } else if (changesZone(call) || WALL_CLOCKS.contains(call.getOperator())) {
      return Kind.WALL;
    } else if (call.getOperator().equals(WideTime.TO_INSTANT)) {
      return Kind.INSTANT;
    } else {
      return Kind.joined(call.operands.stream().map(one -> kind(one, inputs)));
    }
  }

  private Kind kind(RelNode node, int field) {
    if (node instanceof CoppiceScan scan) {
      return Kind.of(scan.request().columns().get(field).type());
    } else if (node instanceof Project project) {
      return kind(project.getProjects().get(field), node.getInputs());
    } else if (node instanceof Uncollect rows) {
      int count = rows.getInput().getRowType().getFieldCount();
      return Kind.joined(IntStream.range(0, count).mapToObj(i -> kind(rows.getInput(), i)));
    } else if (node instanceof SetOp) {
      return Kind.joined(node.getInputs().stream().map(input -> kind(input, field)));
    } else if (node instanceof Aggregate aggregate) {
      int keys = aggregate.getGroupCount();
      List<Integer> used =
          field < keys
              ? List.of(aggregate.getGroupSet().nth(field))
              : aggregate.getAggCallList().get(field - keys).getArgList();
      return used.isEmpty() ? Kind.OPEN : kind(aggregate.getInput(), used.get(0));
    } else if (node instanceof Filter
        || node instanceof Sort
        || node instanceof Join
        || node instanceof Correlate) {
      enter(node);
      Field below = Field.of(field, node.getInputs());
      return kind(below.node, below.index);
    }
    return Kind.OPEN;
  }
}
