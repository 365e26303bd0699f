package io.coppice.parts.value;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.dynamic.Bytes;
import io.coppice.parts.dynamic.DocumentCursor;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.dynamic.ValueTypes;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.arrow.vector.FieldVector;

/**
 * Prints Variant, Dynamic and JSON from their bytes. A document is an object, nested at the dots of
 * its paths; outside the style JSON that text is then escaped like a string. Any thread may use it.
 */
public final class BinaryPrinter extends ValuePrinter {
  /** The depth of what is printed on one line. */
  static final int ONE_LINE = -1;

  private static final int MAX_CACHED_LEAVES = 256;
  private static final int MAX_KEPT_BYTES = 1 << 20;
  private static final int WIDEST_BYTES = 32;

  private final ValueType type;
  private final Style style;
  private final Look look;
  private final String indent;
  private final int firstDepth;
  private final AtomicReference<Walk> idle = new AtomicReference<>();

  /**
   * A printer for one of the three types.
   *
   * @param depth levels of indentation around the value, or {@link #ONE_LINE}
   */
  BinaryPrinter(DataType type, Style style, Look look, String indent, int depth) {
    this.type = ValueType.of(type);
    this.style = style;
    this.look = look;
    this.indent = indent;
    this.firstDepth = depth;
  }

  @Override
  public void append(FieldVector vector, int row, TextBytes to) {
    long offsets = Vectors.offsets(vector) + row * 4L;
    int size = Memory.getInt(offsets + 4) - Memory.getInt(offsets);
    Walk walk = walk(size);
    Memory.copy(Vectors.data(vector) + Memory.getInt(offsets), walk.copy, 0, size);
    print(walk, size, to);
  }

  /** Appends the value whose form in memory is {@code bytes[from, end)}. */
  public void append(byte[] bytes, int from, int end, TextBytes to) {
    Walk walk = walk(end - from);
    System.arraycopy(bytes, from, walk.copy, 0, end - from);
    print(walk, end - from, to);
  }

  private Walk walk(int size) {
    Walk taken = idle.getAndSet(null);
    Walk walk = taken != null ? taken : new Walk();
    if (walk.copy.length < size) {
      walk.copy = Heap.bytes(Math.max(size, Math.min(2 * walk.copy.length, MAX_KEPT_BYTES)));
    }
    return walk;
  }

  private void print(Walk walk, int size, TextBytes to) {
    walk.row(size, to);
    if (size <= MAX_KEPT_BYTES) {
      idle.set(walk);
    }
  }

  private static int deeper(int depth, int levels) {
    return depth == ONE_LINE ? depth : depth + levels;
  }

  /** What one thread needs for printing. Its methods return where the printed value ends. */
  private final class Walk {
    private final ValueTypes types = new ValueTypes();
    private final List<Map<ValueType, ValuePrinter>> leaves = new ArrayList<>();
    private final DocumentCursor cursor = type.type().isJson() ? new DocumentCursor(type) : null;

    /** Holds one value as a vector would. */
    private final ByteBuffer cell = ByteBuffer.allocateDirect(WIDEST_BYTES);

    private final long address = Memory.address(cell);
    private byte[] copy = new byte[256];

    Walk() {
      Arrays.stream(Style.values()).forEach(each -> leaves.add(new IdentityHashMap<>()));
    }

    void row(int size, TextBytes to) {
      if (cursor != null) {
        int start = to.size();
        Nesting nesting = new Nesting(firstDepth, to);
        for (cursor.reset(copy, 0, size); cursor.next(); ) {
          nesting.path(cursor.pathBytes(), cursor.pathFrom(), cursor.pathTo());
          pathValue(type, cursor.typedIndex(), cursor.valueBytes(), cursor.valueFrom(), nesting);
        }
        nesting.end();
        escape(start, style, to);
      } else if (size > 0) {
        dynamic(copy, 0, style, firstDepth, to);
      } else if (style != Style.PLAIN) {
        putNull(style, to);
      }
    }

    private int pathValue(ValueType json, int typed, byte[] bytes, int at, Nesting nesting) {
      return typed < 0
          ? dynamic(bytes, at, Style.JSON, nesting.depth(), nesting.to)
          : value(json.child(typed), bytes, at, Style.JSON, nesting.depth(), nesting.to);
    }

    /** Makes a string of what has been printed from a place on. */
    private void escape(int start, Style as, TextBytes to) {
      if (as == Style.TSV || as == Style.QUOTED || as == Style.CSV) {
        byte[] text = Arrays.copyOfRange(to.array(), start, to.size());
        to.truncate(start);
        appendString(text, 0, text.length, as, to);
      }
    }

    private void putNull(Style as, TextBytes to) {
      byte[] text = nullText(as, look);
      to.put(text, 0, text.length);
    }

    private int dynamic(byte[] bytes, int at, Style as, int depth, TextBytes to) {
      if (bytes[at] == 0) {
        putNull(as, to);
        return at + 1;
      }
      ValueType own = types.at(bytes, at, bytes.length);
      return value(own, bytes, at + own.code().length, as, depth, to);
    }

    private int value(ValueType of, byte[] bytes, int at, Style as, int depth, TextBytes to) {
      return switch (of.layout()) {
        case FIXED -> fixed(of, bytes, at, as, to);
        case STRING -> {
          int size = Bytes.size(bytes, at);
          yield string(bytes, at + Bytes.sizeBytes(size), size, as, to);
        }
        case STATE -> string(bytes, at, types.end(of, bytes, at) - at, as, to);
        case NULLABLE, VARIANT -> {
          boolean variant = of.layout() == ValueType.Layout.VARIANT;
          if (variant ? bytes[at] == -1 : bytes[at] != 0) {
            putNull(as, to);
            yield at + 1;
          }
          yield value(of.child(bytes[at] & 0xFF), bytes, at + 1, as, depth, to);
        }
        case DYNAMIC -> dynamic(bytes, at, as, depth, to);
        case LIST, TUPLE -> container(of, bytes, at, as, depth, to);
        case JSON -> document(of, bytes, at, as, depth, to);
      };
    }

    private int string(byte[] bytes, int at, int size, Style as, TextBytes to) {
      appendString(bytes, at, size, as, look, to);
      return at + size;
    }

    private int fixed(ValueType of, byte[] bytes, int at, Style as, TextBytes to) {
      int width = of.widthBytes();
      Map<ValueType, ValuePrinter> known = leaves.get(as.ordinal());
      ValuePrinter leaf = known.get(of);
      if (leaf == null) {
        if (known.size() >= MAX_CACHED_LEAVES) {
          known.clear();
        }
        leaf = of(of.type(), as, look);
        known.put(of, leaf);
      }
      if (leaf instanceof StringText) {
        return string(bytes, at, width, as, to);
      }
      // A vector has a Date and a small Decimal in more bytes; only the Decimal has a sign.
      long filling = width > Short.BYTES && bytes[at + width - 1] < 0 ? -1 : 0;
      Memory.putLong(address, filling);
      Memory.putLong(address + Long.BYTES, filling);
      Memory.copy(bytes, at, address, width);
      leaf.appendAt(address, to);
      Reference.reachabilityFence(cell);
      return at + width;
    }

    private int container(ValueType of, byte[] bytes, int at, Style as, int depth, TextBytes to) {
      DataType plain = of.type().bare();
      boolean named =
          plain instanceof TupleType tuple
              && !tuple.elements().isEmpty()
              && tuple.elements().get(0).name().isPresent()
              && look.is(Json.NAMED_TUPLES);
      if (named && as == Style.SHOWN && look.namedTuples().apply((TupleType) plain).isPresent()) {
        return tuple(of, (TupleType) plain, bytes, at, Style.JSON, 0, to);
      }
      int start = to.size();
      Style inner = as == Style.JSON ? as : Style.QUOTED;
      int end =
          plain instanceof TupleType tuple
              ? tuple(of, named && as == Style.JSON ? tuple : null, bytes, at, inner, depth, to)
              : list(of.child(0), plain.isMap(), bytes, at, inner, depth, to);
      if (as == Style.CSV) {
        escape(start, as, to);
      }
      return end;
    }

    private int list(
        ValueType element, boolean map, byte[] bytes, int at, Style as, int depth, TextBytes to) {
      int count = Bytes.size(bytes, at);
      int end = at + Bytes.sizeBytes(count);
      int spread =
          depth != ONE_LINE && count > 0 && spreadsArray(element.type()) ? depth : ONE_LINE;
      to.put(map ? '{' : '[');
      for (int i = 0; i < count; i++) {
        separate(i > 0, deeper(spread, 1), to);
        if (map) {
          end = key(element.child(0), bytes, end, as, to);
          to.put(depth == ONE_LINE ? ":" : ": ");
        }
        end = value(map ? element.child(1) : element, bytes, end, as, deeper(depth, 1), to);
      }
      separate(false, spread, to);
      to.put(map ? '}' : ']');
      return end;
    }

    private int key(ValueType of, byte[] bytes, int at, Style as, TextBytes to) {
      if (as != Style.JSON || of.layout() == ValueType.Layout.STRING) {
        return value(of, bytes, at, as, ONE_LINE, to);
      }
      TextBytes text = new TextBytes();
      int end = value(of, bytes, at, Style.PLAIN, ONE_LINE, text);
      string(text.array(), 0, text.size(), as, to);
      return end;
    }

    /** A tuple; an object if {@code names} is not null. */
    private int tuple(
        ValueType of, TupleType names, byte[] bytes, int at, Style as, int depth, TextBytes to) {
      String brackets = names != null ? "{}" : as == Style.JSON ? "[]" : "()";
      int end = at;
      to.put(brackets.charAt(0));
      for (int i = 0; i < of.childCount(); i++) {
        separate(i > 0, deeper(depth, 1), to);
        if (names != null) {
          byte[] name = ByteText.bytes(names.elementName(i));
          string(name, 0, name.length, as, to);
          to.put(depth == ONE_LINE ? ":" : ": ");
        }
        end = value(of.child(i), bytes, end, as, deeper(depth, 1), to);
      }
      separate(false, depth, to);
      to.put(brackets.charAt(1));
      return end;
    }

    private int document(ValueType of, byte[] bytes, int at, Style as, int depth, TextBytes to) {
      int start = to.size();
      int count = Bytes.size(bytes, at);
      int end = at + Bytes.sizeBytes(count);
      Nesting nesting = new Nesting(depth, to);
      for (int i = 0; i < count; i++) {
        int size = Bytes.size(bytes, end);
        int path = end + Bytes.sizeBytes(size);
        nesting.path(bytes, path, path + size);
        end = pathValue(of, of.indexOfPath(bytes, path, path + size), bytes, path + size, nesting);
      }
      nesting.end();
      escape(start, as, to);
      return end;
    }
  }

  /** Prints a comma if wanted, and begins a line unless the depth is {@link #ONE_LINE}. */
  private void separate(boolean comma, int depth, TextBytes to) {
    if (comma) {
      to.put(',');
    }
    if (depth != ONE_LINE) {
      to.put('\n');
      for (int i = 0; i < depth; i++) {
        to.put(indent);
      }
    }
  }

  /** Prints the braces and keys of one document, whose paths come in order. */
  private final class Nesting {
    private final TextBytes to;
    private final int outerDepth;
    private int open = 1;
    private byte[] last;
    private int lastFrom;
    private int lastTo;

    Nesting(int depth, TextBytes to) {
      this.to = to;
      this.outerDepth = depth;
      to.put('{');
    }

    /** That of the value of the last path. */
    int depth() {
      return deeper(outerDepth, open);
    }

    void path(byte[] bytes, int from, int end) {
      int shared = 0;
      int most = Math.min(end - from, lastTo - lastFrom);
      for (int i = 0; i < most && bytes[from + i] == last[lastFrom + i]; i++) {
        shared = bytes[from + i] == '.' ? i + 1 : shared;
      }
      for (int i = lastFrom + shared; i < lastTo; i++) {
        if (last[i] == '.') {
          close();
        }
      }
      separate(last != null, depth(), to);
      int key = from + shared;
      for (int i = key; i < end; i++) {
        if (bytes[i] == '.') {
          key(bytes, key, i);
          to.put('{');
          open++;
          separate(false, depth(), to);
          key = i + 1;
        }
      }
      key(bytes, key, end);
      last = bytes;
      lastFrom = from;
      lastTo = end;
    }

    @SuppressWarnings("ReferenceEquality")
    private void key(byte[] bytes, int from, int end) {
      byte[] key = bytes;
      if (look.is(Json.UNESCAPE_DOTS)) {
        key = ByteText.bytes(ByteText.of(Arrays.copyOfRange(bytes, from, end)).replace("%2E", "."));
      }
      appendString(
          key,
          key == bytes ? from : 0,
          key == bytes ? end - from : key.length,
          Style.JSON,
          look,
          to);
      to.put(outerDepth == ONE_LINE ? ":" : ": ");
    }

    private void close() {
      open--;
      separate(false, depth(), to);
      to.put('}');
    }

    void end() {
      if (last == null && outerDepth != ONE_LINE) {
        to.put('\n');
      }
      while (open > 0) {
        close();
      }
    }
  }
}
