package io.coppice.parts.column;

import com.google.errorprone.annotations.FormatMethod;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DynamicType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.LowCardinalityType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Encoding.Mode;
import io.coppice.parts.column.Encoding.Substream;
import io.coppice.parts.dynamic.Subcolumn;
import io.coppice.parts.dynamic.ValueCopier;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.name.StreamName;
import io.coppice.parts.state.StateLayout;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * Makes the encoding of a column from its type. Stream names follow ClickHouse: the escaped column
 * name; {@code %2E} and the name for an element of a tuple, {@code %2Ekeys} and {@code %2Evalues}
 * for a map; {@code .null}, {@code .size}, {@code .dict}, {@code .sparse.idx}; {@code .size0},
 * {@code .size1}… for the sizes of arrays by depth, the first of which all columns of a Nested
 * share under the Nested's name.
 */
public final class Encodings {
  /**
   * What decides the form of a column besides its type.
   *
   * @param mode where the streams lie
   * @param stringSizes whether a column of strings, or such an element of a tuple, has a stream of
   *     sizes
   * @param nestedStringSizes whether strings inside arrays, maps and Nullable have one
   * @param sparseNullable whether Nullable columns may be sparse
   * @param emptyDictionaryNulls whether a Nullable dictionary has the empty stream that 18.16 gives
   *     it
   * @param kind which parts of the column are sparse; what its type does not allow counts for
   *     nothing
   * @param dynamic the form of Variant, Dynamic and JSON
   */
  public record Options(
      Mode mode,
      boolean stringSizes,
      boolean nestedStringSizes,
      boolean sparseNullable,
      boolean emptyDictionaryNulls,
      Kind kind,
      DynamicForm dynamic) {
    /** With {@link DynamicForm#NATIVE}. */
    public Options(
        Mode mode,
        boolean stringSizes,
        boolean nestedStringSizes,
        boolean sparseNullable,
        boolean emptyDictionaryNulls,
        Kind kind) {
      this(
          mode,
          stringSizes,
          nestedStringSizes,
          sparseNullable,
          emptyDictionaryNulls,
          kind,
          DynamicForm.NATIVE);
    }

    /** These options with another form of Variant, Dynamic and JSON. */
    public Options with(DynamicForm form) {
      return new Options(
          mode, stringSizes, nestedStringSizes, sparseNullable, emptyDictionaryNulls, kind, form);
    }

    /** Everything in full. */
    public static Options of(Mode mode, boolean stringSizes) {
      return new Options(mode, stringSizes, stringSizes, false, false, Kind.DEFAULT);
    }
  }

  /**
   * Whether a column, or an element of a tuple, is sparse.
   *
   * @param elements of a tuple, in order; empty when all are full
   */
  public record Kind(boolean sparse, List<Kind> elements) {
    public static final Kind DEFAULT = new Kind(false, List.of());
    public static final Kind SPARSE = new Kind(true, List.of());

    public Kind {
      elements = List.copyOf(elements);
    }

    Kind element(int index) {
      return index < elements.size() ? elements.get(index) : DEFAULT;
    }
  }

  private final Mode mode;
  private final boolean stringSizes;
  private final boolean nestedStringSizes;
  private final boolean sparseNullable;
  private final boolean emptyDictionaryNulls;
  private final BufferAllocator allocator;
  private final String column;
  private final Optional<String> nested;
  private final DynamicForm form;

  /** The encodings of the column, if these are for the paths in its shared data. */
  private final Optional<Encodings> outer;

  private int prefixDepth;

  private Encodings(String column, DataType type, Options options, BufferAllocator allocator) {
    this(column, type, options, allocator, Optional.empty());
  }

  private Encodings(
      String column,
      DataType type,
      Options options,
      BufferAllocator allocator,
      Optional<Encodings> outer) {
    this.form = options.dynamic();
    this.outer = outer;
    this.mode = options.mode();
    boolean part = options.mode() != Mode.NATIVE;
    this.stringSizes = part && options.stringSizes();
    this.nestedStringSizes = part && options.nestedStringSizes();
    this.sparseNullable = options.sparseNullable();
    this.emptyDictionaryNulls = options.emptyDictionaryNulls();
    this.allocator = allocator;
    this.column = column;
    this.nested = type.isArray() ? nestedTable(column) : Optional.empty();
  }

  /**
   * The encoding of a column.
   *
   * @param allocator for dictionaries and values in passing; the encoding is closed before it
   */
  public static Encoding of(
      String column, DataType type, Options options, BufferAllocator allocator) {
    if (!ArrowMapping.readable(type)) {
      throw ArrowMapping.unreadable(column, type);
    }
    return new Encodings(column, type, options, allocator).root(type, options.kind());
  }

  /**
   * An encoding that reads a subcolumn of a column from the streams that it needs. Its sources must
   * {@linkplain Encoding.Sources#findsStreams find each stream}.
   */
  public static Encoding of(
      String column,
      DataType type,
      Subcolumn subcolumn,
      Options options,
      BufferAllocator allocator) {
    if (!ArrowMapping.readable(type)) {
      throw ArrowMapping.unreadable(column, type);
    }
    Encodings encodings = new Encodings(column, type, options, allocator);
    return encodings.subcolumn(
        type, StreamName.ofColumn(column), 0, options.kind(), encodings.stringSizes, subcolumn);
  }

  /**
   * The streams of a column, in order; of Dynamic and JSON those without values. Needs no memory:
   * nothing can be read with it.
   */
  public static List<Substream> streams(String column, DataType type, Options options) {
    return new Encodings(column, type, options, null).root(type, options.kind()).streams();
  }

  /**
   * The Nested that a column {@code n.x} belongs to: what stands before the first dot. A column
   * whose name goes on with a digit is an array of tuples taken apart, which shares nothing.
   */
  public static Optional<String> nestedTable(String column) {
    return TableDependencies.nestedTable(column);
  }

  private Encoding root(DataType type, Kind kind) {
    return build(type, StreamName.ofColumn(column), 0, kind, stringSizes);
  }

  Encoding nested(DataType type, StreamName base, int depth) {
    return build(type, base, depth, Kind.DEFAULT, nestedStringSizes);
  }

  private Encoding build(DataType given, StreamName base, int depth, Kind kind, boolean sizes) {
    DataType type = given.storage();
    if (kind.sparse() && maySparse(type)) {
      return sparse(type, base, sizes);
    }
    if (type.bare() == PlainType.NOTHING && !type.isLowCardinality()) {
      return new Nothings(
          Optional.of(new Substream(base.nullMap().text(), true, false, PlainType.UINT8))
              .filter(flags -> type.nullable()),
          data(base, PlainType.NOTHING));
    }
    return switch (type.structure()) {
      case SCALAR, AGGREGATE, OPAQUE -> leaf(type, base, sizes);
      case VARIANT ->
          new Variants(
              this,
              base,
              depth,
              type.declaredTypes().stream().map(ValueType::of).toList(),
              -1,
              false);
      case DYNAMIC -> new Dynamics(this, base, depth, (DynamicType) type);
      case JSON -> new Documents(this, base, depth, (JsonType) type, Documents.Selection.ALL);
      case NULLABLE ->
          new Nullables(
              new Substream(base.nullMap().text(), true, false, PlainType.UINT8),
              nested(type.withoutNullable(), base, depth));
      case LOW_CARDINALITY -> lowCardinality((LowCardinalityType) type, base);
      case ARRAY ->
          new Arrays(
              sizes(base, depth),
              nested(((ArrayType) type).element(), base, depth + 1),
              cumulative());
      case MAP ->
          new Arrays(
              sizes(base, depth), nested(((MapType) type).entry(), base, depth + 1), cumulative());
      case TUPLE -> tuple((TupleType) type, base, depth, kind, sizes);
      case ALIAS -> build(type.storage(), base, depth, kind, sizes);
    };
  }

  Encoding subcolumn(DataType type, StreamName base, int depth, Subcolumn subcolumn) {
    return subcolumn(type, base, depth, Kind.DEFAULT, nestedStringSizes, subcolumn);
  }

  private Encoding subcolumn(
      DataType given, StreamName base, int depth, Kind kind, boolean sizes, Subcolumn step) {
    DataType type = given.storage();
    if (step instanceof Subcolumn.OfElement element) {
      int i = element.index();
      StreamName name = base.tupleElement(((TupleType) type).elementName(i));
      return subcolumn(type.children().get(i), name, depth, kind.element(i), sizes, element.rest());
    }
    if (step instanceof Subcolumn.OfEach each) {
      Encoding element = subcolumn(ArrowMapping.listElement(type), base, depth + 1, each.rest());
      return new Arrays(sizes(base, depth), element, false);
    }
    if (step instanceof Subcolumn.OfMember member) {
      return SubcolumnEncoding.OfMember.of(this, base, depth, type, member);
    }
    if (step instanceof Subcolumn.OfPath path) {
      return path.typed()
          ? subcolumn(path.pathType(), base.objectPath(path.path()), depth, path.rest())
          : new SubcolumnEncoding.OfPath(this, base, depth, (JsonType) type, path);
    }
    if (step instanceof Subcolumn.OfObject object) {
      Documents.Selection below = Documents.Selection.below(object.path() + ".");
      return new Documents(this, base, depth, (JsonType) type, below);
    }
    if (step == Subcolumn.Layout.SHARED_VALUES) {
      return new SubcolumnEncoding.SharedValues(this, base);
    }
    if (step instanceof Subcolumn.Layout) {
      boolean shared = step == Subcolumn.Layout.SHARED_PATHS;
      return new Documents(
          this, base, depth, (JsonType) type, new Documents.Selection("", false, !shared, shared));
    }
    Encoding whole = build(type, base, depth, kind, sizes);
    Optional<Encoding> alone = step instanceof Subcolumn.Sizes ? whole.sizes() : Optional.empty();
    alone.ifPresent(any -> whole.close());
    return alone.orElseGet(() -> SubcolumnEncoding.Extracted.of(whole, type, step));
  }

  Mode mode() {
    return mode;
  }

  DynamicForm form() {
    return form;
  }

  BufferAllocator allocator() {
    return allocator;
  }

  /** Whether the structures of Dynamic and JSON have statistics. */
  boolean statistics() {
    return mode != Mode.NATIVE && outer.isEmpty();
  }

  /** The encodings of the paths in {@link SharedColumns}. */
  Encodings forSharedData() {
    DynamicForm inner =
        new DynamicForm(
            DynamicForm.Version.V3,
            DynamicForm.Version.V3,
            DynamicForm.Shared.ADVANCED,
            1,
            Integer.MAX_VALUE,
            true,
            name -> false,
            Optional.empty());
    Options options =
        new Options(
            Mode.COMPACT, stringSizes, nestedStringSizes, false, false, Kind.DEFAULT, inner);
    return new Encodings(
        column, PlainType.STRING, options, allocator, outer.or(() -> Optional.of(this)));
  }

  /** The name of the streams of a member of a Variant, escaped or not as the part has them. */
  StreamName member(StreamName base, ValueType type, int depth) {
    StreamName escaped = base.variantMember(type.name(), true);
    StreamName plain = base.variantMember(type.name(), false);
    if (mode == Mode.NATIVE || escaped.equals(plain)) {
      return escaped;
    }
    try (Encoding encoding = nested(type.type(), escaped, depth)) {
      return form.hasStream().test(encoding.streams().get(0).name()) ? escaped : plain;
    }
  }

  Encoding sharedVariant(StreamName base, int depth) {
    return nested(PlainType.STRING, base.variantMember(Variants.SHARED, false), depth);
  }

  /** Reading that may fail. */
  interface Reading {
    void run() throws IOException;
  }

  /** Reads the prefixes inside a Dynamic or JSON, whose depth the input decides. */
  void deeper(Reading reading) throws IOException {
    Encodings counting = outer.orElse(this);
    try {
      if (++counting.prefixDepth > 2 * ValueCopier.MAX_DEPTH) {
        throw EngineException.of(
            ErrorCode.TOO_DEEP_RECURSION,
            "column %s is nested deeper than %d levels",
            column,
            ValueCopier.MAX_DEPTH);
      }
      reading.run();
    } finally {
      counting.prefixDepth--;
    }
  }

  /** A stream of structure, which takes only a column's general-purpose codec. */
  static Substream service(StreamName name) {
    return new Substream(name.text(), true, false, PlainType.UINT8);
  }

  /** Reads a path or the name of a type. */
  static byte[] readName(Source source) throws IOException {
    return SharedData.readString(source, new ByteWriter(16)).toByteArray();
  }

  static void putName(Sink sink, byte[] name) throws IOException {
    sink.putVarUInt(name.length);
    sink.write(name, 0, name.length);
  }

  @FormatMethod
  static EngineException incorrect(Source source, String format, Object... arguments) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "%s: %s; the data is damaged, or its format is not supported, so get it again from its source or a backup",
        source.place(),
        String.format(Locale.ROOT, format, arguments));
  }

  private Encoding tuple(TupleType type, StreamName base, int depth, Kind kind, boolean sizes) {
    if (type.elements().isEmpty()) {
      return new Tuples(List.of(), Optional.of(data(base, PlainType.UINT8)));
    }
    List<Encoding> elements = new ArrayList<>();
    for (int i = 0; i < type.elements().size(); i++) {
      StreamName name = base.tupleElement(type.elementName(i));
      elements.add(build(type.elements().get(i).type(), name, depth, kind.element(i), sizes));
    }
    return new Tuples(elements, Optional.empty());
  }

  private boolean maySparse(DataType type) {
    return Defaults.maySparse(type) || sparseNullable && Defaults.maySparse(type.withoutNullable());
  }

  private boolean cumulative() {
    return mode == Mode.NATIVE;
  }

  private Substream sizes(StreamName base, int depth) {
    boolean shared = depth == 0 && nested.isPresent();
    StreamName name =
        shared ? StreamName.ofColumn(nested.get()).arraySizes(0) : base.arraySizes(depth);
    return new Substream(name.text(), true, shared, PlainType.UINT64);
  }

  private static Substream data(StreamName name, DataType type) {
    return new Substream(name.text(), false, false, type);
  }

  private static Encoding leaf(DataType type, StreamName base, boolean sizes) {
    Substream stream = data(base, type);
    if (type == PlainType.STRING) {
      Optional<Substream> sizeStream =
          sizes
              ? Optional.of(new Substream(base.stringSizes().text(), true, false, PlainType.UINT64))
              : Optional.empty();
      return new Strings(sizeStream, stream);
    }
    if (type instanceof AggregateType aggregate) {
      return new States(stream, StateLayout.require(aggregate));
    }
    if (type == PlainType.BOOL) {
      return new Bools(stream);
    }
    if (type == PlainType.DATE) {
      return new FixedWidth(stream, 2, 4, FixedWidth.Widening.ZERO);
    }
    if (type.isDecimal() && type.widthBytes() < 16) {
      return new FixedWidth(stream, type.widthBytes(), 16, FixedWidth.Widening.SIGN);
    }
    return FixedWidth.plain(stream, type);
  }

  private Encoding lowCardinality(LowCardinalityType type, StreamName base) {
    boolean nullable = type.nullable();
    DataType inner = type.bare();
    Substream dictionary = data(base.dictionary(), inner);
    Substream prefix = mode == Mode.COMPACT ? data(base.dictionaryPrefix(), inner) : dictionary;
    Encoding keys = leaf(inner, base, false);
    Field field = ArrowMapping.field(column, type.inner());
    return new LowCardinality(
        mode,
        prefix,
        dictionary,
        nullable && emptyDictionaryNulls
            ? Optional.of(
                new Substream(base.dictionary().nullMap().text(), true, false, PlainType.UINT8))
            : Optional.empty(),
        new Substream(base.text(), true, false, PlainType.UINT64),
        keys,
        nullable,
        inner == PlainType.STRING ? 0 : inner.widthBytes(),
        keys instanceof FixedWidth f ? f.stride() : 0,
        inner.isFloat(),
        LowCardinality.keyVectors(field, allocator));
  }

  private Encoding sparse(DataType type, StreamName base, boolean sizes) {
    DataType values = type.bare();
    Field field = ArrowMapping.field(column, type);
    return new Sparse(
        new Substream(base.sparseOffsets().text(), true, false, PlainType.UINT64),
        leaf(values, base, type.nullable() ? nestedStringSizes : sizes),
        Defaults.of(type),
        () -> field.createVector(allocator),
        mode != Mode.WIDE);
  }
}
