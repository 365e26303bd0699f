package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.parse.Parsing;
import java.io.IOException;

/**
 * Counts the rows that {@code input_format_allow_errors_num} and {@code _ratio} let a reader skip.
 * Confined to one thread.
 */
final class BadRows {
  private static final System.Logger LOG = System.getLogger(BadRows.class.getName());

  private final FormatSettings settings;
  private final String name;
  private final long most;
  private final double ratio;
  private long rows;
  private long skipped;
  private String first = "";
  private boolean reported;

  /** Reads the row that stands next into a batch, and leaves it in the input. */
  @FunctionalInterface
  interface Trial {
    void read(RowBatch batch) throws IOException;
  }

  BadRows(FormatSettings settings, String name) {
    this.settings = settings;
    this.name = name;
    this.most = settings.number(FormatSetting.ALLOW_ERRORS_NUM);
    this.ratio = Double.parseDouble(settings.text(FormatSetting.ALLOW_ERRORS_RATIO));
  }

  /** Whether rows may be skipped at all. */
  boolean allowed() {
    return most > 0 || ratio > 0;
  }

  /**
   * Whether the next row is good. It is tried on a batch of its own, because half a row cannot be
   * taken out of vectors.
   *
   * @throws EngineException the row's error, if too many rows were bad
   */
  boolean good(RowBatch batch, Trial trial) throws IOException {
    rows++;
    try {
      trial.read(batch.scratch());
      return true;
    } catch (EngineException e) {
      batch.dropScratch();
      skip(e);
      return false;
    }
  }

  /** Counts a line that is no row at all. */
  void skipLine(EngineException e) {
    rows++;
    skip(e);
  }

  private void skip(EngineException e) {
    if (!allowed() || !Parsing.isInputError(e)) {
      throw e;
    }
    if (++skipped > most && skipped > ratio * rows) {
      throw new EngineException(
          e.code(),
          "%s; %s of %s rows so far are bad, more than input_format_allow_errors_num and input_format_allow_errors_ratio allow"
              .formatted(e.getMessage(), skipped, rows),
          e);
    }
    first = first.isEmpty() ? e.getMessage() : first;
  }

  /** Tells the listener and the log how many rows were skipped, once. */
  void report() {
    if (skipped > 0 && !reported) {
      reported = true;
      String count = "skipped %s of %s rows".formatted(skipped, rows);
      settings.note(name, count + "; the first: " + first);
      LOG.log(
          settings.heard() ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
          name + ": " + count + " as bad");
    }
  }
}
