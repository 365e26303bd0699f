package io.coppice.language.parse;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.tree.ParseTree;

/** What a statement does with a parameter that stands alone, or in a tuple or an array. */
public enum ParameterUse {
  /** It is an operand of a comparison or of BETWEEN. */
  COMPARED,
  /** It is an operand of IN. */
  MEMBER,
  /** Anything else. */
  OTHER;

  private static final Set<String> COMPARISONS =
      Set.of("=", "==", "!=", "<>", "<=>", "<", "<=", ">", ">=");

  /** The use of each placeholder of some trees. */
  static Map<Token, ParameterUse> find(List<? extends ParseTree> roots) {
    Map<Token, ParameterUse> uses = new IdentityHashMap<>();
    Deque<ParseTree> open = new ArrayDeque<>(roots);
    while (!open.isEmpty()) {
      ParseTree node = open.pop();
      if (node.getPayload() instanceof Placeholder placeholder) {
        uses.put(placeholder, of(node));
      }
      for (int i = 0; i < node.getChildCount(); i++) {
        open.push(node.getChild(i));
      }
    }
    return uses;
  }

  private static ParameterUse of(ParseTree placeholder) {
    ParseTree user = placeholder.getParent();
    String quantifier = "";
    while (user != null && (holdsOperand(user) || isCall(user, "ANY|SOME|ALL"))) {
      quantifier = holdsOperand(user) ? quantifier : user.getChild(0).getText();
      user = user.getParent();
    }
    if (user instanceof ClickHouseParser.ComparisonValueContext comparison) {
      return comparison.IN() != null || StandardForms.isIn(comparison.op.getText(), quantifier)
          ? MEMBER
          : COMPARISONS.contains(comparison.op.getText()) ? COMPARED : OTHER;
    }
    return user instanceof ClickHouseParser.BetweenValueContext
            || user instanceof ClickHouseParser.DistinctValueContext
        ? COMPARED
        : OTHER;
  }

  private static boolean holdsOperand(ParseTree node) {
    return node.getChildCount() == 1
        || node instanceof ClickHouseParser.ArgumentsContext
        || node instanceof ClickHouseParser.TuplePrimaryContext
        || node instanceof ClickHouseParser.ArrayPrimaryContext
        || node instanceof ClickHouseParser.ElementValueContext element
            && element.value().getStart().getType() == ClickHouseParser.ARRAY
            && element.value().getSourceInterval().length() == 1
        || isCall(node, "ROW");
  }

  private static boolean isCall(ParseTree node, String names) {
    return node instanceof ClickHouseParser.CallPrimaryContext call
        && call.getStart().getText().matches("(?i)" + names);
  }
}
