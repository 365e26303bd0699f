package io.coppice.expression.function.json;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.column.Subcolumns;
import io.coppice.parts.dynamic.DocumentCursor;
import io.coppice.parts.dynamic.Subcolumn;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;

/** The functions that take a subcolumn out of values. Stateless. */
public final class SubcolumnFunctions {
  private SubcolumnFunctions() {}

  public static void register(Family family) {
    Family own = family.with(HANDLES_NULLS, EAGER);
    own.add(
        "getSubcolumn(JSON, const 'a.b') | (Array(Int32), const 'size0')",
        "A subcolumn by its name.",
        "getSubcolumn(CAST('{\"a\":{\"b\":1}}', 'JSON'), 'a.b') => 1",
        SubcolumnFunctions::getSubcolumn);
    own.add(
        "variantElement(Variant, const 'Int64')",
        "The values of one type, with NULL or the default for others. A third argument stands for a type that the Variant lacks.",
        "variantElement(CAST('a', 'Variant(String, Int64)'), 'Int64') => NULL",
        call -> member(call, TypeKind.VARIANT));
    own.add(
        "dynamicElement(Dynamic, const 'Int64')",
        "The values of one type, with NULL or the default for others.",
        "dynamicElement(CAST(1, 'Dynamic'), 'UInt8') => 1",
        call -> member(call, TypeKind.DYNAMIC));
  }

  private static Resolved getSubcolumn(Call call) {
    call.requireCount(2, 2);
    return named(call, call.constantText(1));
  }

  private static Resolved named(Call call, String name) {
    DataType type = call.type(0);
    Subcolumn subcolumn =
        Subcolumn.of(type, name)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.ILLEGAL_COLUMN,
                        "function %s: %s has no subcolumn %s",
                        call.name(),
                        type.text(),
                        name));
    return new Resolved(subcolumn.type(), (args, rows) -> extract(args[0], type, subcolumn));
  }

  /** The type inside all levels of arrays. */
  public static DataType innermost(DataType type) {
    return type.storage() instanceof ArrayType array ? innermost(array.element()) : type.storage();
  }

  /** {@code tupleElement} of documents, or of arrays of them. */
  public static Resolved pathElement(Call call) {
    call.requireCount(2, 2);
    if (call.type(1) != PlainType.STRING) {
      throw call.illegalType(1);
    }
    return named(call, valueOrObject(call.constantText(1)));
  }

  /** The name of the subcolumn that is the value of a path, or else the object there. */
  public static String valueOrObject(String path) {
    return "@" + Identifiers.backQuote(path);
  }

  private static Resolved member(Call call, TypeKind kind) {
    call.requireCount(2, kind == TypeKind.VARIANT ? 3 : 2);
    DataType holder = innermost(call.type(0));
    if (holder.kind() != kind) {
      throw call.illegalType(0);
    }
    String written = call.constantText(1);
    Optional<DataType> member =
        type(written)
            .filter(type -> kind == TypeKind.DYNAMIC || holder.declaredTypes().contains(type));
    if (member.isPresent()) {
      return named(call, member.get().text());
    }
    if (call.count() == 3) {
      return new Resolved(call.type(2), (args, rows) -> args[2]);
    }
    throw EngineException.of(
        kind == TypeKind.DYNAMIC ? ErrorCode.BAD_ARGUMENTS : ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
        "function %s: %s is not a type of the values of %s",
        call.name(),
        written,
        holder.text());
  }

  /** The type of a text; empty if it is none. */
  public static Optional<DataType> type(String written) {
    try {
      return Optional.of(Parser.type(written));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // the caller words the error
    }
  }

  /** A subcolumn of values of a type. */
  static Values extract(Values values, DataType type, Subcolumn subcolumn) {
    if (subcolumn instanceof Subcolumn.Whole) {
      return values;
    }
    if (subcolumn instanceof Subcolumn.OfPath path && !path.typed()) {
      // The documents stay where they are, and only the path's values are copied.
      DocumentCursor cursor = new DocumentCursor(ValueType.of(type));
      byte[] name = ByteText.bytes(path.path());
      Values found =
          TextLoops.slices(
              values,
              (bytes, from, to) ->
                  cursor.find(bytes, from, to, name)
                      ? Slices.of(cursor.valueFrom(), cursor.valueTo())
                      : Slices.of(from, from));
      return extract(found, path.pathType(), path.rest());
    }
    try (BufferAllocator allocator = new RootAllocator();
        FieldVector vector = ArrowMapping.field("value", type).createVector(allocator)) {
      ResultVectors.write(values, type, vector, values.size());
      try (FieldVector found = Subcolumns.of(vector, type, values.size(), subcolumn, allocator)) {
        return Conversions.constantLike(ArrowValues.read(found, subcolumn.type()), values);
      }
    }
  }
}
