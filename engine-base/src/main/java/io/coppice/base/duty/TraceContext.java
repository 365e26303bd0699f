package io.coppice.base.duty;

import java.util.HexFormat;
import java.util.UUID;

/**
 * The place of a statement in a distributed trace, as the W3C's headers {@code traceparent} and
 * {@code tracestate} give it.
 *
 * @param state the vendors' entries, in printable ASCII; other text is dropped
 * @param flags one byte; its lowest bit says that the trace is sampled
 */
public record TraceContext(UUID traceId, long spanId, String state, int flags) {
  /** That of a statement that is not traced. */
  public static final TraceContext NONE = new TraceContext(new UUID(0, 0), 0, "", 0);

  private static final int MAX_STATE_CHARS = 512;

  public TraceContext {
    boolean printable = state.chars().allMatch(c -> ' ' <= c && c <= '~');
    state = printable && state.length() <= MAX_STATE_CHARS ? state : "";
    flags &= 0xff;
  }

  /**
   * Reads the two headers. A malformed {@code traceparent} gives {@link #NONE}, as the W3C asks.
   */
  public static TraceContext parse(String traceparent, String tracestate) {
    if (!traceparent.matches(
        "(?!ff)\\p{XDigit}{2}-\\p{XDigit}{32}-\\p{XDigit}{16}-\\p{XDigit}{2}(-.*)?")) {
      return NONE;
    }
    TraceContext read =
        new TraceContext(
            new UUID(
                HexFormat.fromHexDigitsToLong(traceparent, 3, 19),
                HexFormat.fromHexDigitsToLong(traceparent, 19, 35)),
            HexFormat.fromHexDigitsToLong(traceparent, 36, 52),
            tracestate,
            HexFormat.fromHexDigits(traceparent, 53, 55));
    return read.isTraced() ? read : NONE;
  }

  /** Whether it names a trace. */
  public boolean isTraced() {
    return traceId.getMostSignificantBits() != 0 || traceId.getLeastSignificantBits() != 0;
  }

  /** The value of the header {@code traceparent}. */
  public String traceparent() {
    return "00-%s-%016x-%02x".formatted(traceId.toString().replace("-", ""), spanId, flags);
  }
}
