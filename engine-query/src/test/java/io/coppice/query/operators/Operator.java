package io.coppice.query.operators;

import java.util.ArrayList;
import java.util.List;

/**
 * An operator as ClickHouse 26.7 reads it.
 *
 * @param level a higher level binds more tightly
 * @param reading a format for the functions that it stands for, over the readings of its operands
 */
record Operator(String text, Position position, int level, String reading) {
  enum Position {
    PREFIX,
    INFIX,
    POSTFIX
  }

  static final int TERNARY_LEVEL = 2;
  private static final int COMPARISON_LEVEL = 8;

  /** Stands only at the start, behind its parameter. */
  static final Operator LAMBDA = new Operator("->", Position.INFIX, 1, "lambda(tuple(%s),%s)");

  static final List<Operator> ALL = all();

  /** Whether {@code a op b op c} is one call with three arguments. */
  boolean joins() {
    return List.of("AND", "OR", "||").contains(text);
  }

  private static List<Operator> all() {
    List<Operator> all = new ArrayList<>();
    all.add(new Operator("? m :", Position.INFIX, TERNARY_LEVEL, "if(%s,m,%s)"));
    infix(all, 3, "OR", "or");
    infix(all, 4, "AND", "and");
    all.add(new Operator("NOT", Position.PREFIX, 5, "not(%s)"));
    infix(
        all, 6, "IS DISTINCT FROM", "isDistinctFrom", "IS NOT DISTINCT FROM", "isNotDistinctFrom");
    postfix(
        all,
        6,
        "IS NULL",
        "isNull(%s)",
        "IS NOT NULL",
        "isNotNull(%s)",
        "IS UNKNOWN",
        "isNull(%s)");
    postfix(
        all,
        6,
        "IS TRUE",
        "isNotDistinctFrom(%s,true)",
        "IS NOT FALSE",
        "isDistinctFrom(%s,false)");
    all.add(
        new Operator(
            "BETWEEN m AND",
            Position.INFIX,
            7,
            "and(greaterOrEquals(%1$s,m),lessOrEquals(%1$s,%2$s))"));
    all.add(
        new Operator(
            "NOT BETWEEN m AND", Position.INFIX, 7, "or(less(%1$s,m),greater(%1$s,%2$s))"));
    infix(all, COMPARISON_LEVEL, "=", "equals", "==", "equals", "<=>", "isNotDistinctFrom");
    infix(all, COMPARISON_LEVEL, "!=", "notEquals", "<>", "notEquals");
    infix(all, COMPARISON_LEVEL, "<", "less", "<=", "lessOrEquals");
    infix(all, COMPARISON_LEVEL, ">", "greater", ">=", "greaterOrEquals");
    infix(all, COMPARISON_LEVEL, "LIKE", "like", "NOT LIKE", "notLike", "REGEXP", "match");
    infix(all, COMPARISON_LEVEL, "ILIKE", "ilike", "NOT ILIKE", "notILike");
    infix(all, COMPARISON_LEVEL, "IN", "in", "NOT IN", "notIn");
    infix(all, COMPARISON_LEVEL, "GLOBAL IN", "globalIn", "GLOBAL NOT IN", "globalNotIn");
    postfix(all, COMPARISON_LEVEL, "= ANY (SELECT 1)", "in(%s,query)");
    postfix(all, COMPARISON_LEVEL, "!= ALL (SELECT 1)", "notIn(%s,query)");
    postfix(all, COMPARISON_LEVEL, "< ALL (SELECT 1)", "less(%s,query)");
    infix(all, 9, "||", "concat");
    infix(all, 10, "+", "plus", "-", "minus");
    infix(all, 11, "*", "multiply", "/", "divide", "%", "modulo", "MOD", "modulo", "DIV", "intDiv");
    infix(all, 12, "AT TIME ZONE", "toTimeZone");
    all.add(new Operator("-", Position.PREFIX, 13, "negate(%s)"));
    all.add(new Operator("+", Position.PREFIX, 13, "%s"));
    postfix(
        all,
        14,
        "::Int8",
        "CAST(%s,'Int8')",
        "[i]",
        "arrayElement(%s,i)",
        ".1",
        "tupleElement(%s,1)");
    return List.copyOf(all);
  }

  private static void infix(List<Operator> all, int level, String... textsAndFunctions) {
    for (int i = 0; i < textsAndFunctions.length; i += 2) {
      all.add(
          new Operator(
              textsAndFunctions[i], Position.INFIX, level, textsAndFunctions[i + 1] + "(%s,%s)"));
    }
  }

  private static void postfix(List<Operator> all, int level, String... textsAndReadings) {
    for (int i = 0; i < textsAndReadings.length; i += 2) {
      all.add(new Operator(textsAndReadings[i], Position.POSTFIX, level, textsAndReadings[i + 1]));
    }
  }
}
