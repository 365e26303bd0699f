package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.expression.JsonScanner.Kind;

/** A column of the nodes of a {@link JsonScanner}. For one thread. */
final class JsonNodes {
  final JsonScanner json;
  private long[] nodes;
  private int size;

  /** The members of arrays or objects. Those of row {@code i} begin at {@code offsets[i]}. */
  static final class Members {
    final int[] offsets;
    final JsonNodes keys;
    final JsonNodes values;

    private Members(JsonScanner json, int rows) {
      offsets = new int[rows + 1];
      keys = new JsonNodes(json, rows);
      values = new JsonNodes(json, rows);
    }
  }

  JsonNodes(JsonScanner json, int expected) {
    this.json = json;
    this.nodes = Heap.longs(expected);
  }

  int size() {
    return size;
  }

  long get(int row) {
    return nodes[row];
  }

  Kind kind(int row) {
    return json.kind(nodes[row]);
  }

  void add(long node) {
    if (size == nodes.length) {
      nodes = Heap.copyOf(nodes, ValueSizes.elementCount(2L * size + 16));
    }
    nodes[size++] = node;
  }

  /** The members of the nodes of one kind, or of another. */
  Members members(Kind one, Kind other) {
    Members members = new Members(json, size);
    Loops.each(
        size,
        row -> {
          Kind kind = kind(row);
          if (kind == one || kind == other) {
            json.members(nodes[row], members.keys, members.values);
          }
          members.offsets[row + 1] = members.values.size;
        });
    return members;
  }

  Members members(Kind kind) {
    return members(kind, kind);
  }

  /** Each value as JSON; empty if it is missing. */
  Values.Strings raw() {
    return TextLoops.rows(
        size, false, null, (row, out) -> JsonText.appendJson(json, nodes[row], out));
  }

  /** The texts of nodes that all are strings. */
  Values.Strings strings() {
    return TextLoops.rows(
        size, false, null, (row, out) -> JsonText.appendString(json.bytes, nodes[row], out));
  }
}
