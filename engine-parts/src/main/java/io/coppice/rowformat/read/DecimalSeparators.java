package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/**
 * What the files of one pattern have shown of their decimal separator. By itself {@code 3.000} is
 * three, but beside a file with decimal commas it may be three thousand. Thread-safe.
 */
public final class DecimalSeparators {
  private String withCommas;
  private String ambiguous;

  synchronized void foundCommas(String file) {
    withCommas = file;
    check();
  }

  synchronized void foundAmbiguous(String file, String number) {
    ambiguous = file + " has " + number;
    check();
  }

  private void check() {
    if (withCommas != null && ambiguous != null) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s, and %s has decimal commas%s",
          ambiguous,
          withCommas,
          LocalNumbers.WAY_OUT);
    }
  }
}
