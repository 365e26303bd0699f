package io.coppice.parts.column;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.DynamicForm.Shared;
import io.coppice.parts.column.DynamicForm.Version;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.name.StreamName;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * JSON: its {@link ObjectStructure}, a column for each typed path, a {@linkplain Dynamics Dynamic}
 * for each path of the structure, and the {@link SharedData}. The streams of a path are {@code
 * X.<path>}. Paths and statistics are chosen and written as a Dynamic's types are.
 *
 * <p>With a prefix it reads only the paths that have it, and gives them without it.
 */
final class Documents extends Encoding {
  private final Encodings context;
  private final StreamName base;
  private final int depth;
  private final JsonType type;
  private final ValueType valueType;
  private final Selection selection;
  private final Substream stream;
  private final List<TypedPath> typed = new ArrayList<>();
  private final Map<String, Dynamics> byName = new HashMap<>();

  /** Null from the time that a writer has met new paths until it is needed. */
  private ObjectStructure structure;

  private final List<DynamicPath> dynamic = new ArrayList<>();
  private SharedData shared;

  private DocumentPaths paths;
  private final HeapStrings copy = new HeapStrings();
  private boolean begun;

  private Map<String, Long> statistics = Map.of();
  private final List<byte[]> readPaths = new ArrayList<>();
  private final List<ValueList> readLists = new ArrayList<>();
  private final DocumentRows assembled = new DocumentRows();
  private final DocumentRows merged = new DocumentRows();

  /**
   * Which paths a reader gives.
   *
   * @param prefix that they have, and lose
   * @param typed whether the typed ones
   * @param dynamic whether the others with streams of their own
   * @param shared whether those of the shared data
   */
  record Selection(String prefix, boolean typed, boolean dynamic, boolean shared) {
    static final Selection ALL = below("");

    static Selection below(String prefix) {
      return new Selection(prefix, true, true, true);
    }
  }

  private record TypedPath(
      String name, Encoding encoding, Field field, BinaryValues values, ValueList list) {}

  private record DynamicPath(String name, Dynamics encoding, ValueList list) {}

  Documents(Encodings context, StreamName base, int depth, JsonType type, Selection selection) {
    this.context = context;
    this.base = base;
    this.depth = depth;
    this.type = type;
    this.valueType = ValueType.of(type);
    this.selection = selection;
    this.stream = Encodings.service(base.objectStructure());
    for (int i = 0; i < valueType.childCount(); i++) {
      DataType.TypedPath path = type.typedPaths().get(i);
      if (selection.typed() && path.path().startsWith(selection.prefix())) {
        typed.add(
            new TypedPath(
                path.path(),
                context.nested(path.type(), base.objectPath(path.path()), depth),
                ArrowMapping.field("value", path.type()),
                new BinaryValues(valueType.child(i)),
                new ValueList()));
      }
    }
  }

  @Override
  public boolean dynamic() {
    return true;
  }

  private Dynamics encodingOf(String path) {
    return byName.computeIfAbsent(
        path, name -> new Dynamics(context, base.objectPath(name), depth, type.dynamicType()));
  }

  private DocumentPaths paths() {
    if (paths == null) {
      DynamicForm form = context.form();
      paths =
          new DocumentPaths(
              valueType,
              form.objectVersion() == Version.FLATTENED
                  ? Integer.MAX_VALUE
                  : Math.min(type.maxPaths(), form.mostSubcolumns()));
    }
    return paths;
  }

  /** The structure that was read, or that of the paths met so far. */
  private ObjectStructure structure() {
    if (structure == null) {
      DynamicForm form = context.form();
      dynamic.clear();
      for (int number : paths().dynamicInOrder()) {
        String name = paths.name(number);
        dynamic.add(new DynamicPath(name, encodingOf(name), paths.list(number)));
      }
      Shared kind = form.objectVersion() == Version.V3 ? form.shared() : Shared.MAP;
      boolean one = kind == Shared.MAP || context.mode() == Mode.WIDE && !paths.anyShared();
      structure =
          new ObjectStructure(
              form.objectVersion(),
              dynamic.stream().map(DynamicPath::name).toList(),
              kind,
              one ? 1 : form.buckets());
      replaceShared();
    }
    return structure;
  }

  private void replaceShared() {
    if (shared != null) {
      shared.close();
    }
    shared =
        structure.hasSharedData() && selection.shared()
            ? SharedData.of(context, base, depth, type, structure)
            : null;
  }

  private boolean isText() {
    return structure().version() == Version.TEXT;
  }

  /** The encodings of the paths, in the order of their streams. */
  private List<Encoding> columns() {
    List<Encoding> all = new ArrayList<>();
    if (!isText()) {
      typed.forEach(path -> all.add(path.encoding()));
      dynamic.forEach(path -> all.add(path.encoding()));
    }
    return all;
  }

  @Override
  void prefixStreams(List<Substream> to) {
    to.add(stream);
    columns().forEach(column -> column.prefixStreams(to));
  }

  @Override
  void dataStreams(List<Substream> to) {
    columns().forEach(column -> column.dataStreams(to));
    if (shared != null) {
      shared.streams(to);
    }
  }

  // Writing

  @Override
  public void adopt(DynamicStatistics from) {
    structure = null;
    for (Map.Entry<String, DynamicStatistics> path : from.commonestPaths()) {
      paths().adopt(path.getKey(), path.getValue().count());
    }
    typed.forEach(path -> path.encoding().adopt(from.path(path.name())));
    for (int number = typed.size(); number < paths().streamCount(); number++) {
      encodingOf(paths.name(number)).adopt(from.path(paths.name(number)));
    }
  }

  @Override
  public void observe(FieldVector vector, int from, int to) {
    if (context.form().objectVersion() == Version.TEXT) {
      return;
    }
    structure = null;
    for (int row = from; row < to; row += TaggedEncoding.OBSERVED_ROWS) {
      paths()
          .divide(copy.copy(vector, row, Math.min(to, row + TaggedEncoding.OBSERVED_ROWS)), true);
      for (int number = 0; number < paths.streamCount(); number++) {
        ValueList list = paths.list(number);
        if (number >= typed.size() && list.count > 0) {
          encodingOf(paths.name(number)).observeValues(list);
        } else if (number < typed.size() && typed.get(number).encoding().dynamic()) {
          try (FieldVector values = typedVector(number, copy.rows)) {
            typed.get(number).encoding().observe(values, 0, copy.rows);
          }
        }
      }
    }
  }

  /** The values of a typed path in the documents divided last. The caller closes them. */
  private FieldVector typedVector(int number, int rows) {
    ValueList list = paths.list(number);
    BinaryValues values = typed.get(number).values();
    return Vectors.filled(
        typed.get(number).field(),
        rows,
        context.allocator(),
        vector -> {
          Vectors.reserve(vector, rows);
          if (list.count == rows) {
            values.readAll(list.bytes, list.starts, rows, vector, 0);
            return;
          }
          for (int row = 0, next = 0; row < rows; row++) {
            if (next < list.count && list.rows[next] == row) {
              values.read(list.bytes, list.starts[next++], vector, row);
            } else {
              values.readDefault(vector, row);
            }
          }
        });
  }

  @Override
  public void writePrefix(Sinks sinks) throws IOException {
    Sink sink = sinks.at(stream);
    structure().write(sink);
    if (context.statistics() && context.mode() == Mode.COMPACT) {
      structure.writeStatistics(begun ? Optional.empty() : Optional.of(paths().counts()), sink);
    }
    paths().forgetCounts();
    begun = true;
    for (Encoding column : columns()) {
      column.writePrefix(sinks);
    }
  }

  @Override
  void visit(Sinks sinks) throws IOException {
    write(null, 0, 0, sinks);
  }

  @Override
  public void write(FieldVector vector, int from, int to, Sinks sinks) throws IOException {
    int rows = to - from;
    if (isText()) {
      if (rows > 0) {
        writeText(vector, from, to, sinks);
      }
      return;
    }
    paths().divide(copy.copy(vector, from, to), false);
    for (int number = 0; number < typed.size(); number++) {
      if (rows == 0) {
        typed.get(number).encoding().visit(sinks);
        continue;
      }
      try (FieldVector values = typedVector(number, rows)) {
        typed.get(number).encoding().write(values, 0, rows, sinks);
      }
    }
    for (DynamicPath path : dynamic) {
      path.encoding().writeValues(path.list(), rows, sinks);
    }
    if (shared != null) {
      shared.write(paths.shared, paths.buckets(structure.buckets()), rows, sinks);
    } else {
      Check.invariant(paths.shared.count == 0, "flattened documents were not observed");
    }
  }

  private void writeText(FieldVector vector, int from, int to, Sinks sinks) throws IOException {
    try (FieldVector texts =
        Vectors.filled(
            PlainType.STRING,
            to - from,
            context.allocator(),
            v -> text().print(type, vector, from, to, v))) {
      new Strings(Optional.empty(), stream).write(texts, 0, to - from, sinks);
    }
  }

  private DynamicForm.JsonText text() {
    return context
        .form()
        .text()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NOT_IMPLEMENTED,
                    "a JSON column is serialized as text, which this reader does not support; write the data with output_format_native_write_json_as_string = 0"));
  }

  @Override
  public void writeSuffix(Sinks sinks) throws IOException {
    if (context.mode() == Mode.WIDE) {
      structure().writeStatistics(Optional.of(paths().counts()), sinks.at(stream));
    }
    for (Encoding column : columns()) {
      column.writeSuffix(sinks);
    }
  }

  // Reading

  @Override
  public void readPrefix(Sources sources) throws IOException {
    Source source = sources.at(stream);
    ObjectStructure found = ObjectStructure.read(source);
    if (context.statistics() && selection.equals(Selection.ALL)) {
      statistics = found.readStatistics(source);
    }
    if (!found.equals(structure)) {
      use(found, source);
    }
    context.deeper(
        () -> {
          for (Encoding column : columns()) {
            column.readPrefix(sources);
          }
        });
  }

  private void use(ObjectStructure found, Source source) {
    byName.values().forEach(Encoding::close);
    byName.clear();
    dynamic.clear();
    SortedMap<byte[], ValueList> all = new TreeMap<>(java.util.Arrays::compareUnsigned);
    int cut = selection.prefix().length();
    typed.forEach(path -> all.put(ByteText.bytes(path.name().substring(cut)), path.list()));
    for (String name : found.paths()) {
      if (selection.dynamic() && name.startsWith(selection.prefix())) {
        ValueList list = new ValueList();
        if (all.put(ByteText.bytes(name.substring(cut)), list) != null) {
          throw Encodings.incorrect(source, "a JSON has the path %s twice", name);
        }
        dynamic.add(new DynamicPath(name, encodingOf(name), list));
      }
    }
    readPaths.clear();
    readPaths.addAll(all.keySet());
    readLists.clear();
    readLists.addAll(all.values());
    structure = found;
    replaceShared();
  }

  @Override
  public void addStatistics(DynamicStatistics to) {
    typed.forEach(path -> path.encoding().addStatistics(to.path(path.name())));
    dynamic.forEach(path -> path.encoding().addStatistics(to.path(path.name())));
    statistics.forEach(to::addSharedPath);
  }

  @Override
  public void read(Sources sources, int rows, FieldVector vector, int at) throws IOException {
    if (rows == 0) {
      skip(sources, 0);
    } else if (isText()) {
      try (FieldVector texts =
          ArrowMapping.field("value", PlainType.STRING).createVector(context.allocator())) {
        new Strings(Optional.empty(), stream).read(sources, rows, texts, 0);
        Vectors.finish(texts, rows);
        text().parse(type, texts, vector, at);
      }
    } else {
      readDocuments(sources, rows).copyTo(vector, at);
    }
  }

  private DocumentRows readDocuments(Sources sources, int rows) throws IOException {
    for (TypedPath path : typed) {
      readTyped(sources, rows, path);
    }
    for (DynamicPath path : dynamic) {
      path.encoding().readValues(sources, rows, path.list());
    }
    DocumentRows others = shared == null ? null : below(shared.read(sources, rows));
    assembled.assemble(readPaths, readLists, rows);
    if (others == null || others.bytes.size() == 0) {
      return assembled;
    }
    return assembled.bytes.size() == 0 ? others : merged.merge(assembled, others);
  }

  private DocumentRows below(DocumentRows all) {
    if (selection.prefix().isEmpty()) {
      return all;
    }
    byte[] prefix = ByteText.bytes(selection.prefix());
    DocumentRows some = new DocumentRows();
    for (int row = 0; row < all.rows; row++) {
      DocumentRows.below(
          all.bytes.array(), all.offsets[row], all.offsets[row + 1], prefix, some.bytes);
      some.endRow();
    }
    return some;
  }

  private void readTyped(Sources sources, int rows, TypedPath path) throws IOException {
    ValueList list = path.list();
    ByteWriter out = list.writer();
    try (FieldVector vector = path.field().createVector(context.allocator())) {
      path.encoding().read(sources, rows, vector, 0);
      Vectors.finish(vector, rows);
      for (int row = 0; row < rows; row++) {
        int start = out.size();
        path.values().write(vector, row, out);
        if (!path.values().type().isDefault(out.array(), start, out.size())) {
          list.add(row, start, out.size());
        }
      }
    }
    list.written();
  }

  @Override
  public void skip(Sources sources, int rows) throws IOException {
    if (isText()) {
      new Strings(Optional.empty(), stream).skip(sources, rows);
      return;
    }
    for (Encoding column : columns()) {
      if (rows == 0) {
        column.passNothing(sources);
      } else {
        column.skip(sources, rows);
      }
    }
    if (shared != null) {
      shared.read(sources, rows);
    }
  }

  @Override
  public void sought() {
    typed.forEach(path -> path.encoding().sought());
    dynamic.forEach(path -> path.encoding().sought());
    if (shared != null) {
      shared.sought();
    }
  }

  @Override
  public void close() {
    typed.forEach(path -> path.encoding().close());
    byName.values().forEach(Encoding::close);
    if (shared != null) {
      shared.close();
    }
  }
}
