package io.coppice.language.parse;

import java.util.BitSet;
import org.antlr.v4.runtime.ParserRuleContext;
import org.antlr.v4.runtime.RuleContext;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.TokenStream;
import org.antlr.v4.runtime.atn.ATN;
import org.antlr.v4.runtime.atn.ATNState;
import org.antlr.v4.runtime.atn.NotSetTransition;
import org.antlr.v4.runtime.atn.ParserATNSimulator;
import org.antlr.v4.runtime.atn.PrecedencePredicateTransition;
import org.antlr.v4.runtime.atn.PredicateTransition;
import org.antlr.v4.runtime.atn.RuleStopState;
import org.antlr.v4.runtime.atn.RuleTransition;
import org.antlr.v4.runtime.atn.Transition;
import org.antlr.v4.runtime.dfa.DFA;
import org.antlr.v4.runtime.misc.Interval;
import org.antlr.v4.runtime.misc.IntervalSet;
import org.antlr.v4.runtime.misc.ParseCancellationException;

/**
 * Guesses each decision of the grammar: it takes the first alternative that the next few tokens do
 * not rule out. ANTLR takes the first that can match the whole text, so a parse that reaches the
 * text's end by guesses has ANTLR's tree. A wrong guess makes the parse fail.
 *
 * <p>ANTLR's own prediction first builds a DFA. That is most of a first parse, and its code keeps
 * the JIT from the first queries' loops. Confined to one thread.
 */
final class Lookahead extends ParserATNSimulator {
  private static final ATN GRAMMAR = ClickHouseParser._ATN;

  /** Enough to tell {@code WITH name AS (SELECT} from an expression. */
  private static final int TOKENS = 4;

  /** Bounds the time and the stack for an alternative. One that needs more is not ruled out. */
  private static final int MAX_BRANCHES = 300;

  /** By state. Threads share them without a lock, because they are immutable. */
  private static final First[] FIRST = new First[GRAMMAR.states.size()];

  /** The tokens that can come next within a rule, whatever the predicates say. */
  private record First(BitSet tokens, boolean mayEnd) {}

  private int branches;

  Lookahead(ClickHouseParser owner) {
    super(owner, GRAMMAR, new DFA[0], null);
  }

  @Override
  public int adaptivePredict(TokenStream tokens, int decision, ParserRuleContext context) {
    ATNState state = GRAMMAR.getDecisionState(decision);
    int token = bit(tokens.LA(1));
    int chosen = candidate(state, 0, token);
    if (chosen < 0) {
      throw new ParseCancellationException();
    }
    // The last candidate needs no trial.
    int next = candidate(state, chosen + 1, token);
    while (next >= 0) {
      branches = 0;
      if (mayMatch(state.transition(chosen).target, context, 1)) {
        break;
      }
      chosen = next;
      next = candidate(state, chosen + 1, token);
    }
    return chosen + 1;
  }

  /** The first transition from {@code from} on that a token does not rule out, or -1. */
  private static int candidate(ATNState state, int from, int token) {
    for (int i = from; i < state.getNumberOfTransitions(); i++) {
      First first = first(state.transition(i).target);
      if (first.mayEnd || first.tokens.get(token)) {
        return i;
      }
    }
    return -1;
  }

  /** Whether a path of the grammar matches the tokens from {@code ahead} on, of which 1 is next. */
  private boolean mayMatch(ATNState state, RuleContext rule, int ahead) {
    int token = bit(parser.getTokenStream().LA(ahead));
    while (true) {
      First first = first(state);
      if (!first.tokens.get(token)) {
        if (!first.mayEnd || rule.parent == null || ++branches > MAX_BRANCHES) {
          return first.mayEnd;
        }
        state = ((RuleTransition) GRAMMAR.states.get(rule.invokingState).transition(0)).followState;
        rule = rule.parent;
      } else if (ahead == TOKENS) {
        return true;
      } else if (state.getNumberOfTransitions() > 1) {
        for (int i = candidate(state, 0, token); i >= 0; i = candidate(state, i + 1, token)) {
          if (++branches > MAX_BRANCHES || mayMatch(state.transition(i).target, rule, ahead)) {
            return true;
          }
        }
        return false;
      } else {
        Transition step = state.transition(0);
        if (step instanceof RuleTransition) {
          rule = new RuleContext(rule, state.stateNumber);
        } else if (!step.isEpsilon()) {
          token = bit(parser.getTokenStream().LA(++ahead));
        } else if (ahead == 1 && forbids(step, rule)) {
          return false;
        }
        state = step.target;
      }
    }
  }

  /** Whether a step is a predicate that fails at the parser's present token. */
  private boolean forbids(Transition step, RuleContext rule) {
    if (step instanceof PrecedencePredicateTransition operator) {
      return rule.equals(parser.getContext()) && !parser.precpred(rule, operator.precedence);
    }
    return step instanceof PredicateTransition test
        && !test.isCtxDependent
        && !parser.sempred(null, test.ruleIndex, test.predIndex);
  }

  private static First first(ATNState state) {
    First known = FIRST[state.stateNumber];
    return known != null ? known : learn(state);
  }

  /** The recursion ends, because ANTLR refuses a grammar that can loop without a token. */
  private static First learn(ATNState state) {
    BitSet tokens = new BitSet();
    boolean mayEnd = state instanceof RuleStopState;
    int count = mayEnd ? 0 : state.getNumberOfTransitions();
    for (int i = 0; i < count; i++) {
      Transition step = state.transition(i);
      First next = step.isEpsilon() ? first(step.target) : new First(matched(step), false);
      tokens.or(next.tokens);
      if (next.mayEnd && step instanceof RuleTransition call) {
        next = first(call.followState);
        tokens.or(next.tokens);
      }
      mayEnd |= next.mayEnd;
    }
    First first = new First(tokens, mayEnd);
    FIRST[state.stateNumber] = first;
    return first;
  }

  private static BitSet matched(Transition step) {
    BitSet tokens = new BitSet();
    IntervalSet label = step.label();
    if (label != null) {
      for (Interval types : label.getIntervals()) {
        tokens.set(bit(types.a), bit(types.b) + 1);
      }
    }
    if (label == null || step instanceof NotSetTransition) {
      tokens.flip(bit(Token.MIN_USER_TOKEN_TYPE), bit(GRAMMAR.maxTokenType) + 1);
    }
    return tokens;
  }

  private static int bit(int type) {
    return type - Token.EOF;
  }
}
