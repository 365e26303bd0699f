package io.coppice.expression.regex;

import static io.coppice.expression.regex.Backtracking.END;

import io.coppice.base.duty.Cancellation;
import io.coppice.expression.regex.Backtracking.Kind;
import io.coppice.expression.regex.Backtracking.Step;
import io.coppice.expression.regex.RegexTree.Anchor;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Utf8;
import java.util.Arrays;

/**
 * Finds the matches of a {@link Backtracking} in one text after another. The searches in a text may
 * take a number of steps that is linear in its length; after that the caller uses RE2/J. Positions
 * are indexes of the text's array. Confined to one thread.
 */
public final class BacktrackingCursor {
  private static final int STEPS_PER_BYTE = 24;

  private static final int STEPS_PER_REPORT = 1 << 16;

  /** A frame is the index of a step and two numbers. */
  private static final int FRAME = 3;

  private static final int MAX_STACK = FRAME << 16;

  /** The search has used up its steps or its stack. */
  public static final class TooSlow extends RuntimeException {
    TooSlow() {
      super(null, null, false, false);
    }
  }

  private final Backtracking program;

  /** The first step that is no mark. */
  private final Step head;

  /** The literal that every match begins with, or null. */
  private final Needle prefix;

  /** The bytes that every match begins with, if they are a range; else null. */
  private final AsciiRange starts;

  private final int[] marks;
  private int[] stack = new int[FRAME * 16];
  private int top;

  /** Where the step that {@link #backtrack} returned goes on. */
  private int resumed;

  private byte[] bytes;
  private int from;
  private int to;

  /**
   * The steps until they are reported to the statement, and the further ones that this text may
   * take.
   */
  private long stepsLeft = STEPS_PER_REPORT;

  private long stepsBeyond;

  public BacktrackingCursor(Backtracking program) {
    this.program = program;
    Step step = program.first;
    while (step.kind == Kind.MARK) {
      step = step.next;
    }
    head = step;
    prefix = head.kind == Kind.LITERAL ? new Needle(head.literal) : null;
    starts = head.guard[END] ? null : AsciiRange.of(head.guard);
    marks = new int[2 * program.groupCount + 2];
  }

  /** Whether a match can begin only at the start of a text. */
  public boolean anchored() {
    return head.anchor == Anchor.TEXT_START;
  }

  /** Whether every match begins with just these bytes. */
  public boolean hasPrefix(byte[] literal) {
    return prefix != null && Arrays.equals(head.literal, literal);
  }

  /** Goes to another text. */
  @SuppressWarnings("ReferenceEquality")
  public void set(byte[] text, int begin, int end) {
    if (bytes != text) { // storing a reference costs more than comparing it
      bytes = text;
    }
    from = begin;
    to = end;
    long allowed = (end - begin + 8L) * (STEPS_PER_BYTE + program.steps.length);
    stepsBeyond = allowed - stepsLeft;
  }

  /**
   * Finds the first match that begins at or after a position.
   *
   * @throws TooSlow when the text was read too often
   */
  public boolean find(int position) {
    for (int i = 2; i < marks.length; i++) {
      marks[i] = -1;
    }
    int at = position;
    while (true) {
      at = candidate(at);
      if (at < 0) {
        return false;
      }
      if (matches(at)) {
        marks[0] = at;
        return true;
      }
      if (head.most == RegexTree.UNBOUNDED) {
        at = span(head.members, at); // a later start in the same run has fewer ways to go on
      }
      if (at == to) {
        return false;
      }
      at = program.bytewise ? at + 1 : Utf8.next(bytes, at, to);
    }
  }

  /** The first place from a position on where a match may begin, or -1. */
  private int candidate(int position) {
    if (anchored()) {
      return position == from ? position : -1;
    }
    if (prefix != null) {
      return prefix.isAt(bytes, position, to) ? position : prefix.find(bytes, position, to);
    }
    if (starts != null) {
      int at = starts.find(bytes, position, to, true);
      return at < to ? at : -1;
    }
    boolean[] guard = head.guard;
    byte[] text = bytes;
    for (int at = position, end = to; at < end; at++) {
      if (guard[text[at] & 0xFF]) {
        return at;
      }
    }
    return guard[END] ? to : -1;
  }

  /** Where a group of the match begins; -1 if it took no part. */
  public int start(int group) {
    return marks[2 * group];
  }

  public int end(int group) {
    return marks[2 * group + 1];
  }

  private int peek(int at) {
    return at < to ? bytes[at] & 0xFF : END;
  }

  private boolean matches(int position) {
    top = 0;
    Step step = program.first;
    int at = position;
    while (true) {
      if (--stepsLeft < 0 || stepsLeft + stepsBeyond < 0) {
        report();
      }
      Kind kind = step.kind;
      Step next = step.next;
      if (kind == Kind.GREEDY && step.least <= 1 && step.most == RegexTree.UNBOUNDED) {
        at = run(step, at);
      } else if (kind == Kind.GREEDY && step.most == 1 && step.possessive) {
        int end = endOfMember(step, at);
        at = end < 0 && step.least == 0 ? at : end;
      } else if (kind == Kind.GREEDY || kind == Kind.LAZY) {
        at = repeat(step, at);
      } else if (kind == Kind.LITERAL) {
        at = follows(step, at) ? at + step.literal.length : -1;
      } else if (kind == Kind.MATCH) {
        marks[1] = at;
        return true;
      } else if (kind == Kind.MARK) {
        push(step, marks[step.mark], 0);
        marks[step.mark] = at;
      } else if (kind == Kind.CHOICE) {
        next = choose(step, at);
      } else if (!holds(step.anchor, at)) {
        at = -1;
      }
      if (at < 0) {
        next = backtrack();
        if (next == null) {
          return false;
        }
        at = resumed;
      }
      step = next;
    }
  }

  /**
   * Counts the steps as work of the statement, and gives up a text that has used all of its own.
   */
  private void report() {
    Cancellation.spend(STEPS_PER_REPORT - stepsLeft);
    long remaining = stepsLeft + stepsBeyond;
    stepsLeft = STEPS_PER_REPORT;
    stepsBeyond = remaining - stepsLeft;
    if (remaining < 0) {
      throw new TooSlow();
    }
  }

  private boolean follows(Step step, int at) {
    byte[] literal = step.literal;
    return to - at >= literal.length
        && (ByteScans.word(bytes, at) & step.mask) == step.word
        && (literal.length <= Long.BYTES
            || Arrays.equals(bytes, at, at + literal.length, literal, 0, literal.length));
  }

  private Step choose(Step step, int at) {
    int c = peek(at);
    if (!step.next.guard[c]) {
      return step.other;
    }
    if (step.other.guard[c]) {
      push(step, 0, at);
    }
    return step.next;
  }

  /**
   * Takes as many members as a repeat tries first, and returns their end; -1 if there are too few.
   */
  private int repeat(Step step, int start) {
    int least = start;
    for (int i = 0; i < step.least; i++) {
      least = endOfMember(step, least);
      if (least < 0) {
        stepsLeft -= i;
        return -1;
      }
    }
    stepsLeft -= step.least;
    if (step.most == step.least) {
      return least;
    }
    if (step.kind == Kind.LAZY) {
      push(step, step.most - step.least, least);
      return least;
    }
    int end =
        step.most == RegexTree.UNBOUNDED ? span(step.members, least) : boundedSpan(step, least);
    stepsLeft -= end - least;
    if (end > least && !step.possessive) {
      push(step, least, end);
    }
    return end;
  }

  /** Matches a step for {@code *} and {@code +}. */
  private int run(Step step, int start) {
    int end = span(step.members, start);
    int least = start + step.least;
    stepsLeft -= end - start;
    if (!step.possessive && end > least) {
      push(step, least, end);
    }
    return end < least ? -1 : end;
  }

  private int endOfMember(Step step, int at) {
    return at < to ? step.members.endOfMember(bytes, at, to) : -1;
  }

  private int boundedSpan(Step step, int start) {
    int end = start;
    for (int i = step.least; i < step.most; i++) {
      int next = endOfMember(step, end);
      if (next < 0) {
        break;
      }
      end = next;
    }
    return end;
  }

  /** The end of the members from a place on. */
  private int span(CharacterClass of, int start) {
    byte[] text = bytes;
    boolean[] members = of.members;
    int end = to;
    int at = start;
    while (true) {
      if (of.range != null) {
        at = of.range.find(text, at, end, false);
      } else if (of.stop == -1) {
        while (at < end && members[text[at] & 0xFF]) {
          at++;
        }
      } else {
        at = endOfAsciiBefore(of.stop, at);
      }
      if (at == end || text[at] >= 0) {
        return at;
      }
      while (at < end && text[at] < 0) {
        int next = of.endOfMember(text, at, end);
        if (next < 0) {
          return at;
        }
        at = next;
      }
    }
  }

  private int endOfAsciiBefore(long stop, int start) {
    for (int at = start; at < to; at += Long.BYTES) {
      long word = ByteScans.word(bytes, at);
      long found = ByteScans.zeros(word ^ stop) | word & ByteScans.HIGH_BITS;
      if (found != 0) {
        return Math.min(to, at + ByteScans.first(found));
      }
    }
    return to;
  }

  private boolean holds(Anchor anchor, int at) {
    return switch (anchor) {
      case TEXT_START -> at == from;
      case TEXT_END -> at == to;
      case LINE_START -> at == from || bytes[at - 1] == '\n';
      case LINE_END -> at == to || bytes[at] == '\n';
      case BOUNDARY -> isWord(at - 1) != isWord(at);
      case NO_BOUNDARY -> isWord(at - 1) == isWord(at);
    };
  }

  private boolean isWord(int at) {
    return at >= from
        && at < to
        && (ByteScans.isLetter(bytes[at]) || ByteScans.isDigit(bytes[at]) || bytes[at] == '_');
  }

  private void push(Step step, int first, int second) {
    if (top == stack.length) {
      if (top >= MAX_STACK) {
        throw new TooSlow();
      }
      stack = Arrays.copyOf(stack, 2 * top);
    }
    stack[top] = step.index;
    stack[top + 1] = first;
    stack[top + 2] = second;
    top += FRAME;
  }

  /**
   * Undoes steps up to the last one that has another way, and returns that way; null if none has.
   */
  private Step backtrack() {
    while (top > 0) {
      top -= FRAME;
      Step step = program.steps[stack[top]];
      int first = stack[top + 1];
      int at = stack[top + 2];
      if (step.kind == Kind.MARK) {
        marks[step.mark] = first;
      } else if (step.kind == Kind.CHOICE) {
        resumed = at;
        return step.other;
      } else if (step.kind == Kind.GREEDY ? giveBack(step, first, at) : takeMore(step, first, at)) {
        return step.next;
      }
    }
    return null;
  }

  private boolean giveBack(Step step, int least, int end) {
    boolean[] guard = step.next.guard;
    for (int at = end - 1; at >= least; at--) {
      if (guard[bytes[at] & 0xFF] && (program.bytewise || !Utf8.continues(bytes[at]))) {
        push(step, least, at);
        resumed = at;
        return true;
      }
    }
    return false;
  }

  private boolean takeMore(Step step, int most, int end) {
    int at = end;
    for (int left = most - 1; left >= 0; left--) {
      stepsLeft--;
      at = endOfMember(step, at);
      if (at < 0) {
        break;
      }
      if (step.next.guard[peek(at)]) {
        push(step, left, at);
        resumed = at;
        return true;
      }
    }
    return false;
  }
}
