package io.coppice.parts.column;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.ValueCopier;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.dynamic.ValueTypes;
import io.coppice.parts.name.StreamName;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * Variant: the {@link Discriminators}, then for each member a column of its values alone, in the
 * streams {@code X.<type>}. The Variant of a Dynamic has one more member, SharedVariant. It is a
 * String whose values are those of all other types, each behind its type's code.
 */
final class Variants extends TaggedEncoding {
  static final String SHARED = "SharedVariant";

  private final BufferAllocator allocator;
  private final Discriminators discriminators;
  private final Member[] members;
  private final int shared;
  private final boolean dynamic;
  private final ValueCopier copier = new ValueCopier();
  private int[] indexes = new int[0];

  private static final class Member {
    /** Null for SharedVariant. */
    final ValueType type;

    final Encoding encoding;
    final Field field;
    final BinaryValues values;

    /** Where its values begin, of those that are being written. */
    int[] starts = new int[0];

    int[] ends = new int[0];
    int count;

    Member(ValueType type, Encoding encoding) {
      this.type = type;
      this.encoding = encoding;
      this.field = ArrowMapping.field("value", type == null ? PlainType.STRING : type.type());
      this.values = type == null ? null : new BinaryValues(type);
    }

    void add(int from, int to) {
      if (count == starts.length) {
        starts = Heap.copyOf(starts, Math.max(4, count * 2));
        ends = type == null ? Heap.copyOf(ends, starts.length) : ends;
      }
      if (type == null) {
        ends[count] = to;
      }
      starts[count++] = type == null ? from : from + type.code().length;
    }

    void fill(byte[] bytes, FieldVector vector) {
      if (type != null) {
        values.readAll(bytes, starts, count, vector, 0);
      }
      for (int i = 0; type == null && i < count; i++) {
        Vectors.putBytes(bytes, starts[i], ends[i], vector, i);
      }
      Vectors.finish(vector, count);
    }
  }

  /**
   * Makes the encoding of some members.
   *
   * @param shared the discriminator of SharedVariant, which is not among the types; or -1
   * @param flattened whether the discriminators have the flattened form
   */
  Variants(
      Encodings context,
      StreamName base,
      int depth,
      List<ValueType> types,
      int shared,
      boolean flattened) {
    this.allocator = context.allocator();
    this.shared = shared;
    this.members = new Member[types.size() + (shared < 0 ? 0 : 1)];
    this.discriminators = new Discriminators(context, base, members.length, flattened);
    for (int i = 0, next = 0; i < members.length; i++) {
      ValueType type = i == shared ? null : types.get(next++);
      members[i] =
          type == null
              ? new Member(null, context.sharedVariant(base, depth))
              : new Member(
                  type, context.nested(type.type(), context.member(base, type, depth), depth));
    }
    this.dynamic = Stream.of(members).anyMatch(member -> member.encoding.dynamic());
  }

  /** The discriminator of SharedVariant among types that are sorted. */
  static int placeOfShared(List<ValueType> types) {
    return (int) types.stream().filter(type -> ByteText.compare(type.name(), SHARED) < 0).count();
  }

  @Override
  public boolean dynamic() {
    return dynamic;
  }

  @Override
  void prefixStreams(List<Substream> to) {
    to.add(discriminators.prefixStream());
    Stream.of(members).forEach(member -> member.encoding.prefixStreams(to));
  }

  @Override
  void dataStreams(List<Substream> to) {
    to.add(discriminators.stream());
    Stream.of(members).forEach(member -> member.encoding.dataStreams(to));
  }

  @Override
  public void addStatistics(DynamicStatistics to) {
    for (Member member : members) {
      if (member.encoding.dynamic()) {
        member.encoding.addStatistics(to.type(member.type));
      }
    }
  }

  @Override
  public void adopt(DynamicStatistics from) {
    for (Member member : members) {
      if (member.encoding.dynamic()) {
        member.encoding.adopt(from.type(member.type));
      }
    }
  }

  /** Takes over what the members of an encoding of fewer types have observed, and closes it. */
  void succeed(Variants earlier) {
    for (Member old : earlier.members) {
      for (int i = 0; i < members.length; i++) {
        if (Objects.equals(members[i].type, old.type)) {
          members[i].encoding.close();
          members[i] = old;
        }
      }
    }
  }

  /** Gives each value to its member. */
  private void divide(ValueList list) {
    if (indexes.length < list.count) {
      indexes = Heap.ints(list.count);
    }
    for (Member member : members) {
      member.count = 0;
    }
    int index = shared;
    for (int i = 0; i < list.count; i++) {
      int from = list.starts[i];
      int to = list.ends[i];
      if (index == shared || !members[index].type.heads(list.bytes, from, to)) {
        index = indexOf(list.bytes, from, to);
      }
      indexes[i] = index;
      members[index].add(from, to);
    }
  }

  private int indexOf(byte[] bytes, int from, int to) {
    for (int i = 0; i < members.length; i++) {
      if (i != shared && members[i].type.heads(bytes, from, to)) {
        return i;
      }
    }
    if (shared < 0) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a Variant column was given a value of type %s, which is not one of its types; convert the value to one of them",
          new ValueTypes().at(bytes, from, to));
    }
    return shared;
  }

  @Override
  void observeValues(ValueList list) {
    if (!dynamic) {
      return;
    }
    divide(list);
    for (Member member : members) {
      if (member.count > 0 && member.encoding.dynamic()) {
        try (FieldVector vector = member.field.createVector(allocator)) {
          member.fill(list.bytes, vector);
          member.encoding.observe(vector, 0, member.count);
        }
      }
    }
  }

  @Override
  public void writePrefix(Sinks sinks) throws IOException {
    discriminators.writePrefix(sinks);
    for (Member member : members) {
      member.encoding.writePrefix(sinks);
    }
  }

  @Override
  void writeValues(ValueList list, int rows, Sinks sinks) throws IOException {
    divide(list);
    discriminators.write(list, indexes, rows, sinks);
    for (Member member : members) {
      if (member.count == 0) {
        member.encoding.visit(sinks);
        continue;
      }
      try (FieldVector vector = member.field.createVector(allocator)) {
        member.fill(list.bytes, vector);
        member.encoding.write(vector, 0, member.count, sinks);
      }
    }
  }

  @Override
  public void writeSuffix(Sinks sinks) throws IOException {
    for (Member member : members) {
      member.encoding.writeSuffix(sinks);
    }
  }

  @Override
  public void readPrefix(Sources sources) throws IOException {
    discriminators.readPrefix(sources);
    for (Member member : members) {
      member.encoding.readPrefix(sources);
    }
  }

  @Override
  void readValues(Sources sources, int rows, ValueList list) throws IOException {
    try (Read read = new Read()) {
      read.read(sources, rows);
      join(read.vectors, list);
    }
  }

  @Override
  public void read(Sources sources, int rows, FieldVector vector, int at) throws IOException {
    try (Read read = new Read()) {
      read.read(sources, rows);
      int only = discriminators.count == 0 ? shared : discriminators.members[0];
      if (only != shared
          && discriminators.counts[only] == discriminators.count
          && TaggedScalars.serves(members[only].type, read.vectors[only])) {
        TaggedScalars.put(
            members[only].type, read.vectors[only], discriminators.rows, rows, vector, at);
      } else if (rows > 0) {
        join(read.vectors, values);
        values.copyTo(0, 0, rows, vector, at);
      }
    }
  }

  /** The values of each member in some rows; null for a member without any. */
  private final class Read implements AutoCloseable {
    final FieldVector[] vectors = new FieldVector[members.length];

    void read(Sources sources, int rows) throws IOException {
      discriminators.read(sources, rows);
      for (int i = 0; i < members.length; i++) {
        int count = discriminators.counts[i];
        members[i].count = 0;
        if (count == 0) {
          members[i].encoding.passNothing(sources);
          continue;
        }
        vectors[i] = members[i].field.createVector(allocator);
        members[i].encoding.read(sources, count, vectors[i], 0);
        Vectors.finish(vectors[i], count);
      }
    }

    @Override
    public void close() {
      Stream.of(vectors).filter(Objects::nonNull).forEach(FieldVector::close);
    }
  }

  private void join(FieldVector[] vectors, ValueList list) throws IOException {
    ByteWriter out = list.writer();
    list.reserve(discriminators.count);
    HeapStrings others =
        shared < 0 || vectors[shared] == null
            ? null
            : new HeapStrings().copy(vectors[shared], 0, discriminators.counts[shared]);
    for (int i = 0; i < discriminators.count; i++) {
      int index = discriminators.members[i];
      Member member = members[index];
      int start = out.size();
      int row = member.count++;
      if (index == shared) {
        copier.copyWhole(others.bytes, others.offsets[row], others.offsets[row + 1], out);
      } else {
        byte[] code = member.type.code();
        member.values.write(
            vectors[index], row, code.length == 1 ? out.u8(code[0]) : out.bytes(code));
      }
      if (out.size() > start) {
        list.add(discriminators.rows[i], start, out.size());
      }
    }
    list.written();
  }

  @Override
  public void skip(Sources sources, int rows) throws IOException {
    discriminators.read(sources, rows);
    for (int i = 0; i < members.length; i++) {
      if (discriminators.counts[i] == 0) {
        members[i].encoding.passNothing(sources);
      } else {
        members[i].encoding.skip(sources, discriminators.counts[i]);
      }
    }
  }

  @Override
  public void sought() {
    discriminators.sought();
    for (Member member : members) {
      member.encoding.sought();
    }
  }

  @Override
  public void close() {
    for (Member member : members) {
      member.encoding.close();
    }
  }
}
