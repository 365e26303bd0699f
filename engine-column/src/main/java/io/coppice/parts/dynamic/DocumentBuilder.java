package io.coppice.parts.dynamic;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import java.util.Arrays;

/** Makes JSON values, one after another, from paths in any order. Confined to one thread. */
public final class DocumentBuilder {
  private final ValueType type;
  private final ByteWriter bytes = new ByteWriter();

  /** For each entry, where its path and its value begin; then where the last one ends. */
  private int[] bounds = new int[33];

  private int count;
  private boolean ordered = true;

  /** A builder for the values of a JSON type. */
  public DocumentBuilder(ValueType type) {
    Check.argument(type.layout() == ValueType.Layout.JSON, "%s is not JSON", type);
    this.type = type;
  }

  /** Appends one entry of a document. The caller sees to order, defaults and NULLs. */
  public static void put(
      byte[] path, int pathFrom, int pathTo, byte[] value, int from, int to, ByteWriter out) {
    out.varUInt(pathTo - pathFrom).bytes(path, pathFrom, pathTo - pathFrom);
    out.varUInt(to - from).bytes(value, from, to - from);
  }

  /**
   * Adds a path to the current document. SKIP is the caller's matter.
   *
   * @param value a RowBinary value if the path is typed, else a Dynamic value
   */
  public void add(byte[] path, int pathFrom, int pathTo, byte[] value, int from, int to) {
    if (2 * count + 2 >= bounds.length) {
      bounds = Heap.copyOf(bounds, 2 * bounds.length + 1);
    }
    bounds[2 * count + 1] = bytes.bytes(path, pathFrom, pathTo - pathFrom).size();
    bounds[2 * count + 2] = bytes.bytes(value, from, to - from).size();
    ordered &= count == 0 || compare(count - 1, count) < 0;
    count++;
  }

  private int compare(int a, int b) {
    byte[] all = bytes.array();
    return Bytes.compare(
        all, bounds[2 * a], bounds[2 * a + 1], all, bounds[2 * b], bounds[2 * b + 1]);
  }

  /**
   * Appends the current document to {@code out}, and begins the next.
   *
   * @throws EngineException INCORRECT_DATA if a path was added twice
   */
  public void finish(ByteWriter out) {
    finish(out, false);
  }

  /** As {@link #finish(ByteWriter)}; with {@code keepFirst}, a path added again is dropped. */
  public void finish(ByteWriter out, boolean keepFirst) {
    try {
      if (ordered) {
        for (int i = 0; i < count; i++) {
          write(i, out);
        }
        return;
      }
      Integer[] order = new Integer[count];
      Arrays.setAll(order, i -> i);
      Arrays.sort(order, this::compare);
      for (int i = 0; i < count; i++) {
        if (i == 0 || compare(order[i - 1], order[i]) != 0) {
          write(order[i], out);
        } else if (!keepFirst) {
          throw twice(order[i]);
        }
      }
    } finally {
      clear();
    }
  }

  /** Forgets the paths of the current document. */
  public void clear() {
    bytes.clear();
    count = 0;
    ordered = true;
  }

  private void write(int entry, ByteWriter out) {
    byte[] all = bytes.array();
    int path = bounds[2 * entry];
    int from = bounds[2 * entry + 1];
    int to = bounds[2 * entry + 2];
    int typed = type.indexOfPath(all, path, from);
    if (typed >= 0 ? !type.child(typed).isDefault(all, from, to) : from < to && all[from] != 0) {
      put(all, path, from, all, from, to, out);
    }
  }

  private EngineException twice(int entry) {
    byte[] path = Arrays.copyOfRange(bytes.array(), bounds[2 * entry], bounds[2 * entry + 1]);
    return EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "a JSON object has the path %s twice; remove or rename one of the two keys",
        ByteText.of(path));
  }
}
