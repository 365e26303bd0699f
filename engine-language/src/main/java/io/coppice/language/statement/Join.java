package io.coppice.language.statement;

import io.coppice.language.expression.Expression;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** What follows the first table of FROM. Its left side is all that stands before it. */
public sealed interface Join {
  /** The same join with each of its expressions replaced. */
  Join withExpressions(UnaryOperator<Expression> change);

  /** Which rows without a partner are kept. */
  enum Kind {
    INNER,
    LEFT,
    RIGHT,
    FULL,
    CROSS,
    /** A cross join that was written with a comma. */
    COMMA
  }

  /** Which partners of a row count. */
  enum Strictness {
    ALL,
    ANY,
    SEMI,
    ANTI,
    ASOF
  }

  /**
   * A join with a table, a table function or a subquery.
   *
   * @param strictness absent where not said: the setting {@code join_default_strictness} decides
   * @param using the names of USING; none where there is ON, or no condition
   */
  record Table(
      Kind kind,
      Optional<Strictness> strictness,
      boolean global,
      Select.Source source,
      boolean finalRead,
      Optional<Select.Sample> sample,
      Optional<Expression> on,
      List<String> using)
      implements Join {
    public Table {
      using = List.copyOf(using);
    }

    /** The same join with another right side. */
    public Table withSource(Select.Source other) {
      return new Table(kind, strictness, global, other, finalRead, sample, on, using);
    }

    @Override
    public Join withExpressions(UnaryOperator<Expression> change) {
      return new Table(kind, strictness, global, source, finalRead, sample, on.map(change), using);
    }

    /** Whether it is NATURAL: it has no condition, and uses the names that both sides have. */
    public boolean natural() {
      return kind != Kind.CROSS && kind != Kind.COMMA && on.isEmpty() && using.isEmpty();
    }

    /** The words up to JOIN, as {@code GLOBAL ANY LEFT JOIN}. */
    public String words() {
      return (global ? "GLOBAL " : "")
          + (natural() ? "NATURAL " : "")
          + strictness.map(one -> one + " ").orElse("")
          + switch (kind) {
            case FULL -> "FULL OUTER";
            case COMMA -> "CROSS";
            default -> kind.name();
          }
          + " JOIN";
    }
  }

  /**
   * ARRAY JOIN.
   *
   * @param left whether a row with empty arrays is kept
   * @param arrays aliased where written so
   */
  record Arrays(boolean left, List<Expression> arrays) implements Join {
    public Arrays {
      arrays = List.copyOf(arrays);
    }

    @Override
    public Join withExpressions(UnaryOperator<Expression> change) {
      return new Arrays(left, arrays.stream().map(change).toList());
    }
  }
}
