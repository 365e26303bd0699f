package io.coppice.parts.aggregate.event;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A pattern of {@code sequenceMatch} and {@code sequenceCount}: {@code (?N)} is an event of the Nth
 * condition, a dot is any event, {@code .*} is any number of them, and {@code (?t<=N)} and its like
 * leave out events up to one at such a distance. Immutable.
 */
public final class EventPattern {
  private static final int TRIES_PER_REPORT = 1 << 10;

  private static final Pattern ELEMENT =
      Pattern.compile(
          "\\G(?:\\(\\?t(<=|<|>=|>|==)(\\d{1,18})\\)|\\(\\?(\\d{1,9})\\)|(\\.\\*)|\\.)");

  /** Time conditions can make a search take very long. */
  private static final long MAX_TRIES = 1_000_000;

  /**
   * An event, or a gap between events.
   *
   * @param conditions the bits of which an event must have one; 0 for a gap
   * @param distance whether a gap may end at so much time after the last event; null for any
   * @param mayBeEmpty whether a gap matches at the end of the events
   */
  private record Element(long conditions, LongPredicate distance, boolean mayBeEmpty) {}

  private final List<Element> elements = new ArrayList<>(List.of(new Element(0, null, true)));

  /**
   * @throws EngineException SYNTAX_ERROR, BAD_ARGUMENTS
   */
  public EventPattern(String text, int conditions) {
    int end = 0;
    for (Matcher found = ELEMENT.matcher(text); found.find(); end = found.end()) {
      if (found.group(1) != null) {
        if (elements.get(elements.size() - 1).distance() != null) {
          throw new EngineException(
              ErrorCode.BAD_ARGUMENTS,
              "the pattern of sequenceMatch or sequenceCount has a time condition that does"
                  + " not follow an event; put each time condition after an event, as in"
                  + " (?1)(?t<=10)(?2)");
        }
        elements.add(timed(found.group(1), Long.parseLong(found.group(2))));
      } else if (found.group(3) != null) {
        int number = Integer.parseInt(found.group(3));
        if (number < 1 || number > conditions) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "the pattern of sequenceMatch or sequenceCount refers to condition %d, which is not given",
              number);
        }
        elements.add(new Element(1L << number - 1, null, false));
      } else {
        elements.add(new Element(found.group(4) != null ? 0 : -1, null, found.group(4) != null));
      }
    }
    if (end < text.length()) {
      throw EngineException.of(
          ErrorCode.SYNTAX_ERROR,
          "the pattern of sequenceMatch or sequenceCount is invalid at position %s; expected (?1), (?t<=10), . or .*",
          end + 1);
    }
  }

  private static Element timed(String comparison, long bound) {
    return switch (comparison) {
      case "<=" -> new Element(0, time -> time <= bound, true);
      case "<" -> new Element(0, time -> time < bound, true);
      case ">=" -> new Element(0, time -> time >= bound, bound == 0);
      case ">" -> new Element(0, time -> time > bound, false);
      default -> new Element(0, time -> time == bound, false);
    };
  }

  /** A measure of how many matches there are that do not overlap, up to a limit. */
  public EventMeasure counting(long most) {
    return new Search(elements.toArray(Element[]::new), most);
  }

  /** A search that backtracks. Confined to one thread. */
  private static final class Search implements EventMeasure {
    private final Element[] elements;
    private final long most;

    /**
     * The tries that wait, at most one for each element. A try is an element, an event, and the
     * event from which time is measured.
     */
    private final int[] waiting;

    private int waitingEnd;

    /** The pattern after a free gap does not depend on earlier events, so it is tried once. */
    private final int[] triedFrom;

    private int unreported;

    Search(Element[] elements, long most) {
      this.elements = elements;
      this.most = most;
      this.waiting = new int[3 * elements.length];
      this.triedFrom = new int[elements.length];
    }

    @Override
    public long of(long[] times, long[] kinds, int size) {
      if (!hasAllConditions(kinds, size)) {
        return 0;
      }
      long count = 0;
      for (int from = 0; count < most && (from < size || most == 1); count++) {
        int end = matchEnd(times, kinds, size, from);
        if (end < 0) {
          break;
        }
        from = Math.max(end, from + 1);
      }
      return count;
    }

    /** A search for a condition that never holds could take too many tries. */
    private boolean hasAllConditions(long[] kinds, int size) {
      long held = 0;
      for (int i = 0; i < size; i++) {
        held |= kinds[i];
      }
      for (Element element : elements) {
        if (element.conditions() != 0 && (element.conditions() & held) == 0) {
          return false;
        }
      }
      return true;
    }

    /** Where the first match from an event on ends, each gap being as short as it can; or -1. */
    private int matchEnd(long[] times, long[] kinds, int size, int from) {
      Arrays.fill(triedFrom, Integer.MAX_VALUE);
      waitingEnd = 0;
      long triesLeft = MAX_TRIES + (long) size * (elements.length + 1);
      int index = 0;
      int event = from;
      int base = from;
      while (index < elements.length) {
        Element element = elements[index];
        boolean passes;
        if (event == size) {
          passes = element.mayBeEmpty();
        } else if (element.conditions() != 0) {
          passes = (kinds[event] & element.conditions()) != 0;
          base = event++;
        } else if (element.distance() == null) {
          passes = base < 0 || event < triedFrom[index];
          triedFrom[index] = Math.min(triedFrom[index], event);
          if (passes && event + 1 < size) {
            postpone(index, event + 1, -1);
          }
          base = event;
        } else {
          passes = element.distance().test(times[event] - times[base]);
          // After an upper bound no later event can fit.
          if (event + 1 < size && (passes || !element.mayBeEmpty())) {
            postpone(index, event + 1, base);
          }
          base = event;
        }
        if (passes) {
          index++;
        } else if (waitingEnd == 0) {
          return -1;
        } else {
          base = waiting[--waitingEnd];
          event = waiting[--waitingEnd];
          index = waiting[--waitingEnd];
        }
        if (++unreported == TRIES_PER_REPORT) {
          unreported = 0;
          Cancellation.spend(TRIES_PER_REPORT);
        }
        if (--triesLeft < 0) {
          throw new EngineException(
              ErrorCode.TOO_SLOW,
              "the pattern of sequenceMatch or sequenceCount needs too many steps to match; simplify it");
        }
      }
      return event;
    }

    private void postpone(int index, int event, int base) {
      waiting[waitingEnd++] = index;
      waiting[waitingEnd++] = event;
      waiting[waitingEnd++] = base;
    }
  }
}
