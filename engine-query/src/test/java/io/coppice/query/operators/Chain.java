package io.coppice.query.operators;

import io.coppice.base.seed.Seeds;
import io.coppice.query.operators.Operator.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Operators in a row without brackets, with a name wherever an operand is due. */
record Chain(List<Operator> operators) {
  private static final int MAX_OPERATORS = 9;

  /** Whether the operators can follow each other: a prefix stands only where an operand is due. */
  private boolean isComplete() {
    for (int i = 1; i < operators.size(); i++) {
      if (operators.get(i).position() == Position.PREFIX
          && operators.get(i - 1).position() == Position.POSTFIX) {
        return false;
      }
    }
    return true;
  }

  static List<Chain> pairs() {
    List<Chain> pairs = new ArrayList<>();
    for (Operator second : Operator.ALL) {
      pairs.add(new Chain(List.of(Operator.LAMBDA, second)));
      Operator.ALL.forEach(first -> pairs.add(new Chain(List.of(first, second))));
    }
    return pairs.stream().filter(Chain::isComplete).toList();
  }

  /**
   * Checks random chains, one for each seed. {@code -Dcoppice.minutes=N} goes on for that long with
   * the seeds that follow.
   */
  static void forRandom(int count, Consumer<Chain> check) {
    long first = Seeds.seed();
    long minutes = Long.getLong("coppice.minutes", 0);
    long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
    System.out.println("-Dcoppice.seed=" + first);
    long seed = first;
    for (; minutes > 0 ? System.nanoTime() - endNanos < 0 : seed < first + count; seed++) {
      try {
        check.accept(random(new SplittableRandom(seed)));
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e.getMessage(), e);
      }
    }
    System.out.println((seed - first) + " chains");
  }

  private static Chain random(SplittableRandom random) {
    while (true) {
      List<Operator> operators = new ArrayList<>();
      if (random.nextInt(20) == 0) {
        operators.add(Operator.LAMBDA);
      }
      for (int left = random.nextInt(3, MAX_OPERATORS + 1); left > 0; left--) {
        // Each level is equally likely, or most operators would be comparisons.
        int level = random.nextInt(Operator.TERNARY_LEVEL, 15);
        List<Operator> choice = Operator.ALL.stream().filter(one -> one.level() == level).toList();
        operators.add(choice.get(random.nextInt(choice.size())));
      }
      Chain chain = new Chain(operators);
      if (chain.isComplete()) {
        return chain;
      }
    }
  }

  private static String name(int index) {
    return "x" + index;
  }

  String text() {
    List<String> words = new ArrayList<>();
    int names = 0;
    boolean operandDue = true;
    for (Operator operator : operators) {
      if (operandDue && operator.position() != Position.PREFIX) {
        words.add(name(names++));
      }
      words.add(operator.text());
      operandDue = operator.position() != Position.POSTFIX;
    }
    if (operandDue) {
      words.add(name(names));
    }
    return String.join(" ", words);
  }

  /** The functions that the levels of the operators give. */
  String reading() {
    return new Reader().read(0);
  }

  /** The reference: precedence climbing over the table in {@link Operator}. */
  private final class Reader {
    private int next;
    private int names;

    private boolean nextIs(Position position) {
      return next < operators.size() && operators.get(next).position() == position;
    }

    /** An operand, and the operators behind it that are above a level. */
    String read(int above) {
      String left;
      if (nextIs(Position.PREFIX)) {
        Operator prefix = operators.get(next++);
        left = prefix.reading().formatted(read(prefix.level()));
      } else {
        left = name(names++);
      }
      Operator previous = null;
      while (next < operators.size() && operators.get(next).level() > above) {
        Operator operator = operators.get(next++);
        if (operator.position() == Position.POSTFIX) {
          left = operator.reading().formatted(left);
        } else {
          boolean toTheRight = operator.level() == Operator.TERNARY_LEVEL;
          String right = read(toTheRight ? operator.level() - 1 : operator.level());
          left =
              operator.joins() && operator.equals(previous)
                  ? left.substring(0, left.length() - 1) + "," + right + ")"
                  : operator.reading().formatted(left, right);
        }
        previous = operator;
      }
      return left;
    }
  }
}
