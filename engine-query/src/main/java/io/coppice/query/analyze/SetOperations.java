package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Literal.IntegerLiteral;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Query.Operator;
import io.coppice.language.statement.Select;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.clause.EqualNumbers;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.PlanNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Plans UNION, INTERSECT and EXCEPT over the plans of their operands. The last two count each row
 * on both sides by an aggregation, so they spill as GROUP BY does.
 */
final class SetOperations {
  /** Equal rows are repeated by arrays of at most this size. */
  private static final int MAX_COPIES = 256;

  private final Context context;
  private final Analysis analysis;

  SetOperations(Context context, Analysis analysis) {
    this.context = context;
    this.analysis = analysis;
  }

  /** INTERSECT binds first; the others go from left to right. */
  PlanNode of(List<PlanNode> operands, List<Operator> written) throws IOException {
    List<PlanNode> terms = new ArrayList<>(List.of(operands.get(0)));
    List<Operator> between = new ArrayList<>();
    for (int i = 0; i < written.size(); i++) {
      Operator operator = withMode(written.get(i));
      if (operator == Operator.INTERSECT_ALL || operator == Operator.INTERSECT_DISTINCT) {
        int last = terms.size() - 1;
        terms.set(last, counted(terms.get(last), operands.get(i + 1), operator));
      } else {
        between.add(operator);
        terms.add(operands.get(i + 1));
      }
    }
    List<PlanNode> inputs = new ArrayList<>(List.of(terms.get(0)));
    for (int i = 0; i < between.size(); i++) {
      Operator operator = between.get(i);
      if (operator == Operator.UNION_ALL || operator == Operator.UNION_DISTINCT) {
        inputs.add(terms.get(i + 1));
      }
      if (operator != Operator.UNION_ALL) {
        PlanNode all = union(inputs);
        inputs.clear();
        inputs.add(
            operator == Operator.UNION_DISTINCT
                ? new PlanNode.Distinct(all, all.columns().size())
                : counted(all, terms.get(i + 1), operator));
      }
    }
    return inputs.size() == 1 ? inputs.get(0) : union(inputs);
  }

  private PlanNode union(List<PlanNode> inputs) {
    return new PlanNode.Union(List.copyOf(inputs), commonColumns(inputs));
  }

  /** An operator with the ALL or DISTINCT that the settings give it where it has none. */
  Operator withMode(Operator operator) {
    return withMode(operator, context.settings());
  }

  static Operator withMode(Operator operator, Map<String, Literal> settings) {
    SettingKey<String> setting =
        switch (operator) {
          case UNION -> QueryKeys.UNION_DEFAULT_MODE;
          case INTERSECT -> QueryKeys.INTERSECT_DEFAULT_MODE;
          case EXCEPT -> QueryKeys.EXCEPT_DEFAULT_MODE;
          default -> null;
        };
    if (setting == null) {
      return operator;
    }
    String mode = setting.in(settings);
    if (mode.isEmpty()) {
      throw EngineException.of(
          ErrorCode.EXPECTED_ALL_OR_DISTINCT,
          "%s needs ALL or DISTINCT after it, because %s is empty",
          operator.text(),
          setting);
    }
    return Operator.valueOf(operator.name() + "_" + mode);
  }

  private static void requireSameWidth(PlanNode left, PlanNode right) {
    if (left.columns().size() != right.columns().size()) {
      throw EngineException.of(
          ErrorCode.INTERSECT_OR_EXCEPT_RESULT_STRUCTURES_MISMATCH,
          "the queries of INTERSECT or EXCEPT return %d and %d columns; both must return"
              + " the same number",
          left.columns().size(),
          right.columns().size());
    }
  }

  /**
   * The rows of the right side that can equal a left row, with the left side's types where numbers
   * have no common type.
   */
  private PlanNode comparable(PlanNode left, PlanNode right) throws IOException {
    List<OutputColumn> placed = new ArrayList<>();
    List<String> items = new ArrayList<>();
    List<String> conditions = new ArrayList<>();
    for (int i = 0; i < left.columns().size(); i++) {
      DataType to = left.columns().get(i).type();
      DataType from = right.columns().get(i).type();
      String name = "r" + i;
      placed.add(new OutputColumn(name, from));
      if (to.equals(from)
          || !EqualNumbers.areKeptApart(common(to, from))
          || EqualNumbers.differInShape(to, from)) {
        items.add(name);
      } else {
        EqualNumbers equal = EqualNumbers.of(name, from, to);
        items.add("CAST(%s, %s)".formatted(equal.value(), Identifiers.quoteString(to.text())));
        conditions.add(equal.exists());
      }
    }
    return conditions.isEmpty()
        ? right
        : select(
            String.join(", ", items) + " WHERE " + String.join(" AND ", conditions),
            new PlanNode.Union(List.of(right), placed));
  }

  private PlanNode counted(PlanNode left, PlanNode written, Operator operator) throws IOException {
    requireSameWidth(left, written);
    PlanNode right = comparable(left, written);
    List<OutputColumn> columns = commonColumns(List.of(left, right));
    List<OutputColumn> placed =
        IntStream.range(0, columns.size())
            .mapToObj(i -> new OutputColumn("c" + i, columns.get(i).type()))
            .toList();
    String keys = placed.stream().map(OutputColumn::name).collect(Collectors.joining(", "));
    List<PlanNode> sides =
        List.of(
            select(keys + ", 1 AS l, 0 AS r", new PlanNode.Union(List.of(left), placed)),
            select(keys + ", 0 AS l, 1 AS r", new PlanNode.Union(List.of(right), placed)));
    PlanNode both = new PlanNode.Union(sides, sides.get(0).columns());
    String copies =
        switch (operator) {
          case INTERSECT_ALL -> "least(sum(l), sum(r))";
          case EXCEPT_ALL -> "greatest(sum(l) - sum(r), 0)";
          case INTERSECT_DISTINCT -> "sum(l) > 0 AND sum(r) > 0";
          default -> "sum(r) = 0";
        };
    PlanNode groups =
        select("%s, toUInt64(%s) AS n GROUP BY %1$s HAVING n > 0".formatted(keys, copies), both);
    if (operator == Operator.INTERSECT_ALL || operator == Operator.EXCEPT_ALL) {
      String pieces = "%s, toUInt16(least(n - arrayJoin(range(0, n, %s)), %<s)) AS copies";
      groups = select(pieces.formatted(keys, MAX_COPIES), groups);
      groups = select(keys + ", arrayJoin(range(copies))", groups);
    }
    return new PlanNode.Union(List.of(new PlanNode.Trim(groups, columns.size())), columns);
  }

  /** The plan of a SELECT over another plan; its text has no FROM. */
  private PlanNode select(String text, PlanNode from) throws IOException {
    Select select = (Select) ((Query) Parser.statement("SELECT " + text)).body();
    // As in ClickHouse, set operations take the types that GROUP BY refuses.
    Context inner =
        from.columns().stream().anyMatch(c -> c.type().contains(DataType::isVariantOrDynamic))
            ? context.nested(
                Map.of(TypeKeys.ALLOW_SUSPICIOUS_TYPES_IN_GROUP_BY.name(), IntegerLiteral.of(1)))
            : context;
    return new SelectAnalyzer(inner, QueryPlanner.of(inner), select, analysis)
        .analyze(new PlanNode.Subquery(from, List.of()));
  }

  /** The names of the first part, with the types that each column has in common. */
  private List<OutputColumn> commonColumns(List<PlanNode> parts) {
    return common(parts.stream().map(PlanNode::columns).toList());
  }

  /** As {@link #commonColumns}, for the columns of each part. */
  List<OutputColumn> common(List<List<OutputColumn>> parts) {
    List<OutputColumn> columns = new ArrayList<>(parts.get(0));
    for (List<OutputColumn> given : parts) {
      if (given.size() != columns.size()) {
        throw EngineException.of(
            ErrorCode.UNION_ALL_RESULT_STRUCTURES_MISMATCH,
            "the queries of a UNION return %d and %d columns; all must return the same number",
            columns.size(),
            given.size());
      }
      for (int i = 0; i < columns.size(); i++) {
        DataType common = common(columns.get(i).type(), given.get(i).type());
        columns.set(i, new OutputColumn(columns.get(i).name(), common));
      }
    }
    return List.copyOf(columns);
  }

  private DataType common(DataType a, DataType b) {
    if (a.equals(b)) {
      return a;
    }
    Map<String, DataType> types = Map.of("c", PlainType.UINT8, "a", a, "b", b);
    DataType common =
        context
            .compiler(types)
            .typeOf(
                FunctionCall.of("if", Identifier.of("c"), Identifier.of("a"), Identifier.of("b")));
    boolean low = a.isLowCardinality() && b.isLowCardinality();
    return low
        ? context
            .compiler(Map.of("a", common))
            .compile(FunctionCall.of("toLowCardinality", Identifier.of("a")))
            .declaredType()
        : common;
  }
}
