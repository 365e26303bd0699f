package io.coppice.language.parse;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.antlr.v4.runtime.NoViableAltException;
import org.antlr.v4.runtime.ParserRuleContext;
import org.antlr.v4.runtime.TokenStream;
import org.antlr.v4.runtime.atn.ATN;
import org.antlr.v4.runtime.atn.ParserATNSimulator;
import org.antlr.v4.runtime.atn.PredictionContextCache;
import org.antlr.v4.runtime.atn.PredictionMode;
import org.antlr.v4.runtime.dfa.DFA;
import org.antlr.v4.runtime.dfa.DFAState;

/**
 * The DFA states that ANTLR builds while it looks ahead, shared by all parsers. Thread-safe.
 *
 * <p>ANTLR's own cache is static and never shrinks, and deeply nested text adds states for every
 * token. This one is replaced by an empty one when it passes a limit. Running parsers keep theirs.
 */
final class PredictionCache {
  /** Thousands of ordinary statements together need about 2 MiB. */
  private static final long MAX_BYTES = 32L << 20;

  private static final ATN GRAMMAR = ClickHouseParser._ATN;

  /** A state with its array of edges, one for each token type. */
  private static final long STATE_BYTES = 200 + 4L * GRAMMAR.maxTokenType;

  /** A configuration of a state, with its share of the prediction contexts. */
  private static final long CONFIG_BYTES = 64;

  private static final AtomicReference<PredictionCache> CURRENT =
      new AtomicReference<>(new PredictionCache());

  private final DFA[] decisions = new DFA[GRAMMAR.getNumberOfDecisions()];
  private final PredictionContextCache contexts = new PredictionContextCache();
  private final AtomicLong sizeBytes = new AtomicLong();

  private PredictionCache() {
    Arrays.setAll(decisions, i -> new DFA(GRAMMAR.getDecisionState(i), i));
  }

  /** The cache for a parser that starts now. */
  static PredictionCache current() {
    return CURRENT.get();
  }

  /**
   * An interpreter that uses and fills this cache. It refuses text that alone would fill the cache:
   * lookahead enters no rules, so {@link BoundedParser} does not see how deep it goes.
   */
  ParserATNSimulator interpreter(ClickHouseParser owner) {
    return new ParserATNSimulator(owner, GRAMMAR, decisions, contexts) {
      private long addedBytes;

      // ANTLR tests a predicate only after it has chosen an alternative. If that one fails, it
      // blames the first token, although another alternative may read further. With the full
      // context, it tests the predicates first.
      @SuppressWarnings("ReferenceEquality")
      @Override
      public int adaptivePredict(TokenStream tokens, int decision, ParserRuleContext outer) {
        int first = tokens.index();
        try {
          return super.adaptivePredict(tokens, decision, outer);
        } catch (NoViableAltException e) {
          if (getPredictionMode() == PredictionMode.SLL
              || e.getOffendingToken() != e.getStartToken()) {
            throw e;
          }
          DFA dfa = decisionToDFA[decision];
          try {
            return execATNWithFullContext(
                dfa, null, computeStartState(dfa.atnStartState, outer, true), tokens, first, outer);
          } finally {
            tokens.seek(first);
          }
        }
      }

      @Override
      protected DFAState addDFAState(DFA dfa, DFAState state) {
        boolean unnumbered = state.stateNumber < 0;
        DFAState cached = super.addDFAState(dfa, state);
        if (unnumbered && state.stateNumber >= 0) { // ANTLR numbers the states that it keeps
          long bytes = STATE_BYTES + CONFIG_BYTES * state.configs.size();
          grow(bytes);
          addedBytes += bytes;
          if (addedBytes > MAX_BYTES) {
            throw EngineException.of(
                ErrorCode.TOO_DEEP_RECURSION,
                "%s: nested too deeply to parse in %d MiB; write it with fewer levels",
                SyntaxErrors.position(owner.getCurrentToken()),
                MAX_BYTES >> 20);
          }
        }
        return cached;
      }
    };
  }

  private void grow(long bytes) {
    long after = sizeBytes.addAndGet(bytes);
    if (after > MAX_BYTES && after - bytes <= MAX_BYTES) {
      CURRENT.set(new PredictionCache());
    }
    Heap.taking(bytes);
  }
}
