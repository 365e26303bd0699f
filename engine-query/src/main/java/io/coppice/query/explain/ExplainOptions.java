package io.coppice.query.explain;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Explain;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * How EXPLAIN prints a plan.
 *
 * @param indexes whether a read lists what each index left
 * @param header whether a step lists its columns and their types
 * @param actions whether the steps above the reads have their details
 * @param description whether a title keeps its part in brackets
 * @param json whether the tree is one JSON text
 */
public record ExplainOptions(
    boolean indexes, boolean header, boolean actions, boolean description, boolean json) {
  /** {@code sorting} and {@code projections} are always shown, and there is one layout of lines. */
  private static final List<String> OF_PLAN =
      List.of(
          "indexes",
          "header",
          "actions",
          "description",
          "json",
          "sorting",
          "projections",
          "pretty",
          "compact");

  /**
   * The options of a statement.
   *
   * @throws EngineException UNKNOWN_SETTING for an option that this kind of EXPLAIN lacks
   */
  public static ExplainOptions of(Explain explain) {
    List<String> known =
        switch (explain.kind()) {
          case PLAN -> OF_PLAN;
          case PIPELINE, QUERY_TREE -> OF_PLAN.subList(1, OF_PLAN.size());
          case ANALYZE -> OF_PLAN.subList(0, 1);
          case AST, SYNTAX, ESTIMATE -> List.of();
        };
    for (String name : explain.settings().keySet()) {
      if (!known.contains(name)) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_SETTING,
            "EXPLAIN: option %s is not supported for this kind of EXPLAIN; its options are: %s",
            name,
            known.isEmpty() ? "none" : String.join(", ", known));
      }
    }
    return new ExplainOptions(
        flag(explain, "indexes", explain.kind() == Explain.Kind.ANALYZE),
        flag(explain, "header", explain.kind() == Explain.Kind.QUERY_TREE),
        flag(explain, "actions", true),
        flag(explain, "description", true),
        flag(explain, "json", false));
  }

  private static boolean flag(Explain explain, String name, boolean byDefault) {
    Literal given = explain.settings().get(name);
    return given == null ? byDefault : !given.text().matches("0|false");
  }

  /** A step with the details that are asked for, given the columns that it makes. */
  public PlanStep shown(PlanStep step, List<OutputColumn> columns) {
    List<String> details =
        new ArrayList<>(actions || step.children().isEmpty() ? step.details() : List.of());
    if (header) {
      details.add(
          0,
          columns.stream()
              .map(column -> column.name() + " " + column.type().text())
              .collect(Collectors.joining(", ", "Header: ", "")));
    }
    return new PlanStep(step.title(), details, step.children());
  }

  /**
   * The lines of a tree.
   *
   * @param mask hides the secrets in a text, which it could not find once they are escaped
   */
  public List<String> lines(PlanStep step, UnaryOperator<String> mask) {
    return json
        ? List.of("[{\"Plan\": " + asJson(titled(step), mask) + "}]")
        : titled(step).lines();
  }

  private PlanStep titled(PlanStep step) {
    return description
        ? step
        : new PlanStep(
            step.title().split(" \\(", 2)[0],
            step.details(),
            step.children().stream().map(this::titled).toList());
  }

  private static String asJson(PlanStep step, UnaryOperator<String> mask) {
    String[] title = mask.apply(step.title()).split(" \\(", 2);
    return "{\"Node Type\": %s, \"Description\": %s, \"Details\": %s, \"Plans\": %s}"
        .formatted(
            quoted(title[0]),
            quoted(title.length > 1 ? title[1].replaceFirst("\\)$", "") : ""),
            step.details().stream().map(mask).map(ExplainOptions::quoted).toList(),
            step.children().stream().map(child -> asJson(child, mask)).toList());
  }

  private static String quoted(String text) {
    StringBuilder out = new StringBuilder("\"");
    text.chars()
        .forEach(
            c ->
                out.append(
                    c < ' ' || c == '"' || c == '\\'
                        ? "\\u%04x".formatted(c)
                        : Character.toString(c)));
    return out.append('"').toString();
  }
}
