package io.coppice.parts.expression;

import io.coppice.base.bytes.Memory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A regular expression that {@link Backtracking} takes, matched on ASCII bytes where they lie. No
 * group of it repeats, so its steps form no cycle and the recursion is no deeper than they are
 * many. Immutable once built.
 */
final class AsciiPattern {
  private static final long ONES = 0x0101010101010101L;

  private enum Kind {
    NOTHING,
    LITERAL,
    GREEDY,
    LAZY,
    CHOICE,
    MARK,
    BEGIN,
    END,
    MATCH
  }

  private static final class Step {
    Kind kind = Kind.NOTHING;
    Step next;

    /** What a choice tries second. */
    Step other;

    byte[] literal;

    /** The first eight bytes of the literal, and the bits of them that it has. */
    long word;

    long mask;

    /** The one character that a repeat does not take, in each byte; -1 if there is no such one. */
    long stop = -1;

    /** The characters that a repeat takes. */
    boolean[] members;

    int least;
    int most;

    /** Twice the number of a group for its start, and one more for its end. */
    int mark;
  }

  private final Step first;
  private final int groupCount;

  private AsciiPattern(Step first, int groupCount) {
    this.first = first;
    this.groupCount = groupCount;
  }

  /** Takes the tokens of a valid expression in their order. */
  static final class Builder {
    /** An open group, or the whole expression. */
    private static final class Group {
      Step entry;
      Step alternative;
      int number;
      final List<Step> ends = new ArrayList<>();
    }

    private final Deque<Group> open = new ArrayDeque<>();
    private final List<Step> steps = new ArrayList<>(List.of(new Step()));
    private Step last = steps.get(0);
    private int groupCount;

    Builder() {
      open(false);
    }

    private Step add(Kind kind) {
      last.next = new Step();
      last = last.next;
      last.kind = kind;
      steps.add(last);
      return last;
    }

    void open(boolean capturing) {
      Group group = new Group();
      group.entry = add(Kind.NOTHING);
      if (capturing) {
        group.number = ++groupCount;
        add(Kind.MARK).mark = 2 * group.number;
      }
      group.alternative = add(Kind.NOTHING);
      open.push(group);
    }

    void or() {
      Group group = open.element();
      group.ends.add(last); // its next step is replaced when the group is closed
      group.alternative.kind = Kind.CHOICE;
      group.alternative.other = add(Kind.NOTHING);
      group.alternative = last;
      add(Kind.NOTHING);
    }

    void close(boolean optional) {
      Group group = open.pop();
      Step joined = add(Kind.NOTHING);
      group.ends.forEach(end -> end.next = joined);
      if (group.number > 0) {
        add(Kind.MARK).mark = 2 * group.number + 1;
      }
      if (optional) {
        group.entry.kind = Kind.CHOICE;
        group.entry.other = add(Kind.NOTHING);
      }
    }

    void anchor(boolean begin) {
      add(begin ? Kind.BEGIN : Kind.END);
    }

    /** A character or a class, and its quantifier, which may be empty. */
    void atom(String atom, String quantifier) {
      char c = atom.charAt(atom.length() - 1);
      boolean single =
          atom.length() == 1 ? c != '.' : atom.charAt(0) == '\\' && !Character.isLetter(c);
      if (single && c < 128 && quantifier.isEmpty()) {
        byte[] before = last.kind == Kind.LITERAL ? last.literal : new byte[0];
        Step step = last.kind == Kind.LITERAL ? last : add(Kind.LITERAL);
        step.literal = Arrays.copyOf(before, before.length + 1);
        step.literal[before.length] = (byte) c;
        if (before.length < Long.BYTES) {
          step.word |= (long) c << (8 * before.length);
          step.mask |= 0xFFL << (8 * before.length);
        }
        return;
      }
      boolean lazy = quantifier.length() > 1 && quantifier.endsWith("?");
      Step step = add(lazy ? Kind.LAZY : Kind.GREEDY);
      step.members = new boolean[128];
      Matcher member = Pattern.compile(atom, Pattern.DOTALL).matcher("");
      for (char ascii = 0; ascii < 128; ascii++) {
        step.members[ascii] = single ? ascii == c : member.reset(String.valueOf(ascii)).matches();
      }
      int[] others = IntStream.range(0, 128).filter(ascii -> !step.members[ascii]).toArray();
      if (others.length <= 1) {
        step.stop = (others.length == 0 ? 0x80 : others[0]) * ONES;
      }
      String bounds =
          switch (quantifier.isEmpty() ? ' ' : quantifier.charAt(0)) {
            case '*' -> "0,";
            case '+' -> "1,";
            case '?' -> "0,1";
            case '{' -> quantifier.substring(1, quantifier.indexOf('}'));
            default -> "1";
          };
      int comma = bounds.indexOf(',');
      String most = bounds.substring(comma + 1);
      step.least = Integer.parseInt(comma < 0 ? bounds : bounds.substring(0, comma));
      step.most = most.isEmpty() ? Integer.MAX_VALUE : Integer.parseInt(most);
    }

    AsciiPattern build() {
      close(false);
      add(Kind.MATCH);
      for (Step step : steps) {
        step.next = working(step.next);
        step.other = working(step.other);
      }
      return new AsciiPattern(steps.get(0).next, groupCount);
    }

    private static Step working(Step from) {
      Step step = from;
      while (step != null && step.kind == Kind.NOTHING) {
        step = step.next;
      }
      return step;
    }
  }

  /** Finds matches in one text after another. For one thread. */
  final class Cursor {
    private final int[] marks = new int[2 * groupCount + 2];
    private byte[] bytes;
    private int from;
    private int to;
    private long readsLeft;

    /** Goes to another text, all of whose bytes are ASCII. */
    void set(byte[] text, int begin, int end) {
      bytes = text;
      from = begin;
      to = end;
      readsLeft = Backtracking.reads(end - begin);
    }

    /**
     * Finds the first match that begins at or behind a position.
     *
     * @throws Backtracking.TooSlow when the text was read too often
     */
    boolean find(int position) {
      Arrays.fill(marks, from - 1);
      int latest = first.kind == Kind.BEGIN ? from : to;
      for (int at = from + position; at <= latest; at++) {
        if (first.kind == Kind.LITERAL) {
          at = ByteMatcher.find(bytes, at, to, first.literal);
          if (at < 0) {
            return false;
          }
        }
        if (matches(first, at)) {
          marks[0] = at;
          return true;
        }
      }
      return false;
    }

    /** Where a group of the match begins; -1 if it took no part. */
    int start(int group) {
      return marks[2 * group] - from;
    }

    int end(int group) {
      return marks[2 * group + 1] - from;
    }

    private boolean matches(Step begin, int position) {
      int at = position;
      for (Step step = begin; ; step = step.next) {
        if (--readsLeft < 0) {
          throw new Backtracking.TooSlow();
        }
        Kind kind = step.kind;
        if (kind == Kind.LITERAL) {
          if (!follows(step, at)) {
            return false;
          }
          at += step.literal.length;
        } else if (kind == Kind.GREEDY) {
          int end = span(step, at, step.most);
          if (end - at < step.least) {
            return false;
          }
          for (at += step.least; end > at; end--) {
            if (matches(step.next, end)) {
              return true;
            }
          }
        } else if (kind == Kind.MARK) {
          marks[step.mark] = at;
          if (matches(step.next, at)) {
            return true;
          }
          marks[step.mark] = from - 1;
          return false;
        } else if (kind == Kind.CHOICE) {
          return matches(step.next, at) || matches(step.other, at);
        } else if (kind == Kind.MATCH) {
          marks[1] = at;
          return true;
        } else if (kind == Kind.LAZY) {
          return matchesLazily(step, at);
        } else if (at != (kind == Kind.BEGIN ? from : to)) {
          return false;
        }
      }
    }

    private boolean matchesLazily(Step step, int at) {
      int end = span(step, at, step.least);
      if (end - at < step.least) {
        return false;
      }
      while (!matches(step.next, end)) {
        if (end == to || end - at == step.most || !step.members[bytes[end]]) {
          return false;
        }
        end++;
      }
      return true;
    }

    private boolean follows(Step step, int at) {
      byte[] literal = step.literal;
      if (to - at < literal.length) {
        return false;
      }
      return literal.length <= Long.BYTES && at <= bytes.length - Long.BYTES
          ? (Memory.getLong(bytes, at) & step.mask) == step.word
          : Arrays.equals(bytes, at, at + literal.length, literal, 0, literal.length);
    }

    /** The end of at most so many members in a row. */
    private int span(Step step, int at, int most) {
      byte[] text = bytes;
      int limit = at + Math.min(most, to - at);
      int end = at;
      for (; step.stop != -1 && end < limit && end <= text.length - Long.BYTES; end += Long.BYTES) {
        long others = Memory.getLong(text, end) ^ step.stop;
        long stops = (others - ONES) & ~others & (ONES << 7);
        if (stops != 0) {
          limit = Math.min(limit, end + (Long.numberOfTrailingZeros(stops) >>> 3));
          end = limit;
          break;
        }
      }
      end = Math.min(end, limit);
      boolean[] members = step.members;
      while (end < limit && members[text[end]]) {
        end++;
      }
      readsLeft -= end - at;
      return end;
    }
  }
}
