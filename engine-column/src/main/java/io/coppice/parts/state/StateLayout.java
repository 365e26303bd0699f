package io.coppice.parts.state;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;

/**
 * Where the state of an aggregate function ends: in parts states lie one behind another, and no
 * length is said. Immutable; any thread may use it.
 *
 * <p>Built of a few forms, in ClickHouse's bytes:
 *
 * <pre>
 *   fixed      as many bytes as the type has
 *   counted    a count (variable length), then as many of something
 *   present    1 byte; if it is 1, something
 *   value      a value as RowBinary has it
 * </pre>
 */
public abstract class StateLayout {
  StateLayout() {}

  /** Passes one state. */
  public abstract void pass(StateBytes bytes) throws IOException;

  /** Bytes of a state if all have as many, else 0. */
  public int sizeBytes() {
    return 0;
  }

  /** The layout of a type's states; empty for functions whose states are not known. */
  public static Optional<StateLayout> of(AggregateType type) {
    return FunctionLayouts.of(type);
  }

  /**
   * The layout of a type that must have one.
   *
   * @throws EngineException NOT_IMPLEMENTED
   */
  public static StateLayout require(DataType.AggregateType type) {
    return of(type)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NOT_IMPLEMENTED,
                    "states of %s are not supported yet; store the function's result or the original values instead",
                    type.text()));
  }

  /** Whether groupArray keeps values of a type as they are, not each with its size. */
  public static boolean keptPlain(DataType type) {
    return FunctionLayouts.plainElements(type.storage());
  }

  /** Whether uniqExact keeps values of a type as they are, not their hashes. */
  public static boolean keptInSets(DataType type) {
    return FunctionLayouts.exactValues(type.storage());
  }

  /** Whether a function has a result also where all arguments are NULL. */
  public static boolean ofNothing(String function) {
    return FunctionLayouts.alwaysSeen(function);
  }

  /** Whether the states of a function have no byte for arguments that may be NULL. */
  public static boolean skipsNullSilently(String function) {
    return FunctionLayouts.silent(function);
  }

  /** Bits of the hashes that uniqCombined keeps of a type's values. */
  public static int combinedBits(DataType type) {
    return FunctionLayouts.combinedBits(type.storage());
  }

  /** Bytes in which uniqHLL12 keeps one value of a type, or its hash. */
  public static int estimatedBytes(DataType type) {
    return FunctionLayouts.hllBytes(type.storage());
  }

  /** Bytes in which uniqUpTo keeps the arguments of one row, or their hash. */
  public static int fewValueBytes(List<DataType> arguments) {
    DataType first = arguments.get(0).storage();
    return arguments.size() == 1 && FunctionLayouts.exactValues(first)
        ? Math.min(8, first.widthBytes())
        : 8;
  }

  /** The state of no rows: what a column has where nothing was inserted. */
  public abstract byte[] empty();

  /**
   * Refuses bytes that are not one whole state.
   *
   * @throws EngineException CANNOT_READ_ALL_DATA if it ends behind them, BAD_ARGUMENTS if before
   */
  public final void check(byte[] bytes, int from, int to) {
    int end = end(bytes, from, to);
    if (end < to) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the value is not a single state of an aggregate function: %s bytes are left after the state; compute the state again from the original rows",
          to - end);
    }
  }

  /** Where the state that begins at {@code from} ends, at {@code limit} or before. */
  public final int end(byte[] bytes, int from, int limit) {
    Within within = new Within(bytes, from, limit);
    try {
      pass(within);
    } catch (IOException e) {
      throw new UncheckedIOException("bytes in memory", e);
    }
    return within.at;
  }

  private static final class Within implements StateBytes {
    private final byte[] bytes;
    private final int end;
    private int at;

    Within(byte[] bytes, int from, int end) {
      this.bytes = bytes;
      this.at = from;
      this.end = end;
    }

    @Override
    public void pass(long count) {
      if (count > end - at) {
        throw EngineException.of(
            ErrorCode.CANNOT_READ_ALL_DATA,
            "a state of an aggregate function is cut short: expected %s more bytes, found %s; the data is damaged, so get it again from its source or a backup",
            count,
            end - at);
      }
      at += (int) count;
    }

    @Override
    public int passByte() {
      pass(1);
      return bytes[at - 1] & 0xFF;
    }
  }

  /** A number of variable length. */
  static final StateLayout NUMBER =
      new StateLayout() {
        @Override
        public void pass(StateBytes bytes) throws IOException {
          bytes.passVarUInt();
        }

        @Override
        public byte[] empty() {
          return new byte[1];
        }
      };

  static StateLayout fixed(int size) {
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        bytes.pass(size);
      }

      @Override
      public byte[] empty() {
        return new byte[size];
      }

      @Override
      public int sizeBytes() {
        return size;
      }
    };
  }

  static StateLayout row(StateLayout... parts) {
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        for (StateLayout part : parts) {
          part.pass(bytes);
        }
      }

      @Override
      public byte[] empty() {
        ByteWriter all = new ByteWriter();
        for (StateLayout part : parts) {
          all.bytes(part.empty());
        }
        return all.toByteArray();
      }
    };
  }

  /** A count, then as many elements. */
  static StateLayout counted(StateLayout element) {
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        elements(bytes, bytes.passVarUInt(), element);
      }

      @Override
      public byte[] empty() {
        return new byte[1];
      }
    };
  }

  static void elements(StateBytes bytes, long count, StateLayout element) throws IOException {
    int size = element.sizeBytes();
    if (count < 0 || count > Integer.MAX_VALUE) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          "a state of an aggregate function is damaged: it claims an impossible %s elements; compute the state again from the original rows",
          Long.toUnsignedString(count));
    }
    if (size > 0) {
      bytes.pass(count * size);
      return;
    }
    for (long i = 0; i < count; i++) {
      element.pass(bytes);
    }
  }

  /** A byte that is 0 where there is nothing more. */
  static StateLayout present(StateLayout what) {
    return present(what, false);
  }

  /**
   * The same of a function that has a state also of nothing.
   *
   * @param always whether the byte is 1 then too
   */
  static StateLayout present(StateLayout what, boolean always) {
    return new StateLayout() {
      @Override
      public byte[] empty() {
        return always ? new ByteWriter().u8(1).bytes(what.empty()).toByteArray() : new byte[1];
      }

      @Override
      public void pass(StateBytes bytes) throws IOException {
        if (bytes.passByte() != 0) {
          what.pass(bytes);
        }
      }
    };
  }

  /** One value of a group, or none: of strings the length with a zero byte behind, or -1. */
  static StateLayout kept(DataType type) {
    if (type != PlainType.STRING) {
      return present(value(type));
    }
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        int size = bytes.passInt();
        if (size > 0) {
          bytes.pass(size);
        }
      }

      @Override
      public byte[] empty() {
        return new byte[] {-1, -1, -1, -1};
      }
    };
  }

  /** A value as RowBinary has it. */
  static StateLayout value(DataType type) {
    return switch (type.structure()) {
      case ALIAS, LOW_CARDINALITY -> value(type.withoutLowCardinality());
      case NULLABLE -> nullable(value(type.withoutNullable()));
      case ARRAY -> counted(value(((ArrayType) type).element()));
      case MAP -> counted(value(((MapType) type).entry()));
      case TUPLE ->
          row(type.children().stream().map(StateLayout::value).toArray(StateLayout[]::new));
      case SCALAR, AGGREGATE, OPAQUE, VARIANT, DYNAMIC, JSON ->
          type == PlainType.STRING ? counted(fixed(1)) : fixed(type.widthBytes());
    };
  }

  private static StateLayout nullable(StateLayout inner) {
    return new StateLayout() {
      @Override
      public void pass(StateBytes bytes) throws IOException {
        if (bytes.passByte() == 0) {
          inner.pass(bytes);
        }
      }

      @Override
      public byte[] empty() {
        return new byte[] {1};
      }
    };
  }
}
