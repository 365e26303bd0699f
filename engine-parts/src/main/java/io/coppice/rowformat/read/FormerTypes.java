package io.coppice.rowformat.read;

import io.coppice.language.type.DataType;
import java.util.List;
import java.util.function.Predicate;

/** What inference has met in a query that may keep the types of earlier releases. Thread-safe. */
public final class FormerTypes {
  private final boolean used;
  private volatile boolean differs;
  private volatile boolean readsPipe;
  private volatile Predicate<List<String>> indifferent = field -> false;

  public FormerTypes() {
    this(true);
  }

  private FormerTypes(boolean used) {
    this.used = used;
  }

  /** For a query that gets the present types, and may be planned again with the former ones. */
  public static FormerTypes unused() {
    return new FormerTypes(false);
  }

  public boolean isUsed() {
    return used;
  }

  public void markDifference() {
    differs = true;
  }

  /** Whether the present inference may give other columns. */
  public boolean differs() {
    return differs;
  }

  public void markStoringDefaults(Predicate<List<String>> fields) {
    indifferent = fields;
  }

  /** Whether the statement stores the same for a NULL field as for the default of its type. */
  public boolean storesDefault(List<String> fieldPath) {
    return indifferent.test(fieldPath);
  }

  /** Whether the default of one type surely converts to that of another. */
  public static boolean sameDefault(DataType from, DataType to) {
    return from.equals(to)
        || (from.isNumber() && to.isNumber())
        || (from.isDateOrDate32() && to.isDateOrDate32())
        || (from.isInstant() && to.isInstant());
  }

  public void markPipe() {
    readsPipe = true;
  }

  /** Whether an input cannot be opened again. */
  public boolean readsPipe() {
    return readsPipe;
  }
}
