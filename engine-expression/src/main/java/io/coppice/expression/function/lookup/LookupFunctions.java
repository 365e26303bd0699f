package io.coppice.expression.function.lookup;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NullFlags;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.LookupShape;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Compiles one call of {@code dictGet}, {@code joinGet} or their like. The forms with a default or
 * several attributes are written in terms of the plain ones.
 */
public final class LookupFunctions {
  private static final Map<String, String> TYPED = new TreeMap<>();

  /** Stands in for the implementations, which need the call as it is written. */
  public static final Function COMPILED =
      call -> {
        throw new IllegalStateException(call.name() + " is resolved by the compiler");
      };

  static {
    Stream.of(
            "UInt8", "UInt16", "UInt32", "UInt64", "Int8", "Int16", "Int32", "Int64", "Float32",
            "Float64")
        .forEach(type -> TYPED.put(type, "0"));
    TYPED.putAll(
        Map.of(
            "String",
            "''",
            "Date",
            "'1970-01-01'",
            "DateTime",
            "'1970-01-01 00:00:00'",
            "UUID",
            "'00000000-0000-0000-0000-000000000000'",
            "IPv4",
            "'0.0.0.0'",
            "IPv6",
            "'::'"));
  }

  private final ExpressionCompiler compiler;
  private final String name;
  private final List<Expression> arguments;
  private final boolean join;
  private final StoredObjects.Lookup lookup;
  private final LookupShape shape;
  private LookupRows rows;
  private DictionaryHierarchy hierarchy;

  public LookupFunctions(
      ExpressionCompiler compiler, FunctionCall call, Optional<StoredObjects> around) {
    this.compiler = compiler;
    this.name = FunctionCatalog.canonicalName(call.name());
    this.arguments = call.arguments();
    this.join = name.startsWith("join");
    requireCount(2, Integer.MAX_VALUE);
    Expression first = arguments.get(0).bare();
    Optional<StoredObjects> bound =
        first instanceof Literal.StringLiteral string
            ? string.scope().map(StoredObjects.class::cast)
            : Optional.empty();
    StoredObjects objects =
        bound
            .or(() -> around)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.NOT_IMPLEMENTED,
                        "function %s cannot look up %s here, because no dictionaries or tables are available; use it in a SQL query",
                        name,
                        first.text()));
    String table = first instanceof Expression.Identifier named ? named.name() : text(first);
    this.lookup =
        bound.isPresent() && around.isPresent()
            ? around.get().lookupBound(objects, table, join)
            : objects.lookup(table, join);
    this.shape = lookup.shape();
  }

  public static void register(Family all) {
    Family family = all.with(Trait.HANDLES_NULLS, Trait.LOOKUP);
    family.add(
        "dictGet(const 'places', const 'name', small)",
        "An attribute of a key, or its default. It also takes a tuple of attributes, a tuple for a complex key, and a point behind the key for ranges.",
        "dictGet('places', 'name', 2) => 'Cork'",
        COMPILED);
    family.add(
        "dictGetOrDefault(const 'places', const 'name', small, 'none')",
        "As `dictGet`, with a given default.",
        "dictGetOrDefault('places', 'name', 9, 'none') => 'none'",
        COMPILED);
    family.add(
        "dictGetOrNull(const 'places', const 'name', 2)",
        "As `dictGet`, with NULL as the default.",
        "dictGetOrNull('places', 'name', 9) => NULL",
        COMPILED);
    family.add(
        "dictHas(const 'places', small)",
        "Whether a dictionary has a key.",
        "dictHas('places', 2) => 1",
        COMPILED);
    family.add(
        "dictGetHierarchy(const 'places', 2)",
        "A key and its ancestors.",
        "dictGetHierarchy('places', 2) => [2,1]",
        COMPILED);
    family.add(
        "dictIsIn(const 'places', 2, 1)",
        "Whether the second key is the first or an ancestor of it.",
        "dictIsIn('places', 2, 1) => 1",
        COMPILED);
    family.add(
        "dictGetChildren(const 'places', 1)",
        "The keys whose parent a key is.",
        "dictGetChildren('places', 1) => [2]",
        COMPILED);
    family.add(
        "dictGetDescendants(const 'places', 0)",
        "The descendants of a key, down to an optional level.",
        "dictGetDescendants('places', 0) => [1,2]",
        COMPILED);
    TYPED.forEach(
        (type, zero) -> {
          String call = "('places', '" + type + "', 9";
          String signature = "(const 'places', const '" + type + "', 2";
          String fallback = ", to" + type + "(" + zero + "))";
          family.add(
              "dictGet" + type + signature + ")",
              "As `dictGet`, for an attribute of type " + type + ".",
              "dictGet" + type + call + ") => " + zero,
              COMPILED);
          family.add(
              "dictGet" + type + "OrDefault" + signature + ", " + zero + ")",
              "The same with a given default.",
              "dictGet" + type + "OrDefault" + call + fallback + " => " + zero,
              COMPILED);
        });
    family.add(
        "joinGet(const 'labels', const 'name', 2)",
        "A column of the row with a key in a table of engine Join, or the type's default.",
        "joinGet('labels', 'name', 2) => 'Cork'",
        COMPILED);
    family.add(
        "joinGetOrNull(const 'labels', const 'name', 2)",
        "As `joinGet`, with NULL as the default.",
        "joinGetOrNull('labels', 'name', 9) => NULL",
        COMPILED);
  }

  public TypedExpression compile() {
    int keys = join ? shape.keyCount() : shape.ranged() ? 2 : 1;
    switch (name) {
      case "dictHas" -> {
        requireCount(1 + keys, 1 + keys);
        return found(arguments.subList(1, 1 + keys), -1);
      }
      case "dictIsIn" -> {
        requireCount(3, 3);
        return compiler.compile(
            FunctionCall.of(
                "has",
                FunctionCall.of("dictGetHierarchy", arguments.get(0), arguments.get(1)),
                arguments.get(2)));
      }
      case "dictGetHierarchy", "dictGetChildren", "dictGetDescendants" -> {
        return relatives();
      }
      default -> {
        return attribute(keys);
      }
    }
  }

  private TypedExpression attribute(int keyCount) {
    boolean withDefault = name.endsWith("OrDefault");
    requireCount(2 + keyCount + (withDefault ? 1 : 0), 2 + keyCount + (withDefault ? 1 : 0));
    List<Expression> keys = arguments.subList(2, 2 + keyCount);
    if (!join && compiler.typeOf(arguments.get(1)) instanceof DataType.TupleType names) {
      return several(names.elements().size(), withDefault);
    }
    String attribute = text(arguments.get(1));
    int place = shape.place(attribute);
    if (place < (join || shape.kind() == LookupShape.Kind.PREFIX ? 0 : shape.keyCount())) {
      throw EngineException.of(
          join ? ErrorCode.NO_SUCH_COLUMN_IN_TABLE : ErrorCode.BAD_ARGUMENTS,
          "%s has no attribute %s",
          shape.name(),
          attribute);
    }
    DataType type = shape.columns().get(place).type().withoutLowCardinality();
    String expected = name.replaceAll("^(dict|join)Get|Or(Default|Null)$", "");
    if (!expected.isEmpty() && !type.bare().text().replaceFirst("\\(.*", "").equals(expected)) {
      throw EngineException.of(
          ErrorCode.TYPE_MISMATCH,
          "function %s: attribute %s has type %s, which this function does not return; use dictGet",
          name,
          attribute,
          type.text());
    }
    if (!withDefault && !name.endsWith("OrNull") && !(shape.usesNulls() && !type.isContainer())) {
      return found(keys, place);
    }
    if (!withDefault) {
      return found(keys, place, true);
    }
    Expression fallback = arguments.get(arguments.size() - 1);
    Expression has = call("dictHas", List.of(arguments.get(0)), keys);
    return compiler.compile(
        FunctionCall.of(
            "if",
            FunctionCall.of("equals", has, Literal.IntegerLiteral.of(0)),
            converted(fallback, type),
            call("dictGet", arguments.subList(0, 2), keys)));
  }

  /** A named tuple of attributes. */
  private TypedExpression several(int count, boolean withDefault) {
    List<Expression> values = new ArrayList<>();
    List<String> elements = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      List<Expression> own = new ArrayList<>(arguments);
      own.set(1, element(own.get(1), i));
      if (withDefault) {
        own.set(own.size() - 1, element(own.get(own.size() - 1), i));
      }
      values.add(call(name, own, List.of()));
      elements.add(
          Identifiers.backQuote(text(own.get(1))) + " " + compiler.typeOf(values.get(i)).text());
    }
    return compiler.compile(
        count == 1
            ? values.get(0)
            : FunctionCall.of(
                "CAST",
                call("tuple", values, List.of()),
                new Literal.StringLiteral("Tuple(" + String.join(", ", elements) + ")")));
  }

  private TypedExpression found(List<Expression> given, int place) {
    return found(given, place, false);
  }

  /** A column of the row that a key finds; for the place -1, whether there is such a row. */
  private TypedExpression found(List<Expression> given, int place, boolean orNull) {
    List<TypedExpression> keys = keys(given);
    int keyCount = shape.keyCount() + (shape.ranged() ? 1 : 0);
    // NULL may be an element of a complex key.
    int[] passing =
        IntStream.range(0, keyCount)
            .filter(
                i ->
                    keys.get(i).type().nullable()
                        && (shape.keyCount() == 1
                            || i >= shape.keyCount()
                            || !shape.columns().get(i).type().nullable()))
            .toArray();
    DataType plain =
        place < 0 ? PlainType.UINT8 : shape.columns().get(place).type().withoutLowCardinality();
    DataType type = orNull || (passing.length > 0 && !join) ? Types.nullable(plain) : plain;
    return result(
        keys,
        place + " " + orNull,
        type,
        (args, count) -> {
          LookupRows all = rows();
          int[] picked = all.find(args, count);
          for (int row = 0; row < count && args.length > keyCount; row++) {
            picked[row] = changed(args, keyCount, row) ? all.absent() : picked[row];
          }
          boolean[] nulls =
              NullFlags.ofAny(
                  Arrays.stream(passing).mapToObj(i -> args[i].full(count)).toArray(Values[]::new),
                  count);
          boolean[] absent = new boolean[count];
          for (int row = 0; row < count && (nulls != null || orNull || place < 0); row++) {
            picked[row] = nulls != null && nulls[row] ? all.absent() : picked[row];
            absent[row] = picked[row] == all.absent();
          }
          Values values =
              place < 0
                  ? NullFlags.column(NullFlags.not(absent), false)
                  : all.column(place).pick(picked, count);
          return type.nullable()
              ? values.withNulls(
                  NullFlags.either(orNull ? absent : join ? null : nulls, values.nulls()))
              : values;
        });
  }

  /** Whether a row's key is not the given one, by the flags that follow the keys. */
  private static boolean changed(Values[] arguments, int firstFlag, int row) {
    for (int i = firstFlag; i < arguments.length; i++) {
      if (((Values.Longs) arguments[i]).get(row) == 0) {
        return true;
      }
    }
    return false;
  }

  /**
   * The elements of the key with the types of their columns, the point, and then a flag for each
   * conversion that may change a value: 0 where it has.
   */
  private List<TypedExpression> keys(List<Expression> given) {
    List<Expression> keys = new ArrayList<>(given);
    DataType first = compiler.typeOf(given.get(0));
    if (!join
        && first.bare() instanceof DataType.TupleType tuple
        && !(shape.keyCount() == 1
            && shape.columns().get(0).type().isTuple()
            && tuple.elements().size() > 1)) {
      if (tuple.elements().size() != shape.keyCount()) {
        throw EngineException.of(
            ErrorCode.TYPE_MISMATCH,
            "the key of %s has %s elements, but the given key has type %s",
            shape.name(),
            shape.keyCount(),
            first.text());
      }
      keys.remove(0);
      keys.addAll(
          0, IntStream.range(0, shape.keyCount()).mapToObj(i -> element(given.get(0), i)).toList());
    } else if (!join && shape.keyCount() > 1) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "the key of %s is a tuple, but the given key has type %s; give a tuple with a"
              + " value for each key column",
          shape.name(),
          first.text());
    }
    List<TypedExpression> compiled = new ArrayList<>();
    List<TypedExpression> flags = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      DataType found = compiler.typeOf(keys.get(i));
      DataType type =
          shape.kind() == LookupShape.Kind.PREFIX
              ? addressType(found.bare())
              : shape.columns().get(i).type().bare();
      if (i == shape.keyCount()) {
        compiled.add(compiler.compile(KeyConversion.point(compiler, keys.get(i), type)));
        continue;
      }
      KeyConversion key =
          KeyConversion.of(compiler, keys.get(i), found.nullable() ? Types.nullable(type) : type);
      compiled.add(compiler.compile(key.value()));
      key.exact().map(compiler::compile).ifPresent(flags::add);
    }
    compiled.addAll(flags);
    return compiled;
  }

  private DataType addressType(DataType given) {
    if (!given.text().matches("IPv4|IPv6|UInt32|FixedString\\(16\\)")) {
      throw EngineException.of(
          ErrorCode.TYPE_MISMATCH,
          "the key of %s is an IPv4 or IPv6 address, but the given key has type %s; convert"
              + " it with toIPv4 or toIPv6",
          shape.name(),
          given.text());
    }
    return given;
  }

  private Expression converted(Expression value, DataType to) {
    DataType from = compiler.typeOf(value).withoutLowCardinality();
    boolean numbers = from.bare().isIntegerOrBool() && to.bare().isIntegerOrBool();
    return from.equals(to)
        ? value
        : FunctionCall.of(
            numbers ? "accurateCast" : "CAST", value, new Literal.StringLiteral(to.text()));
  }

  private TypedExpression relatives() {
    requireCount(2, name.equals("dictGetDescendants") ? 3 : 2);
    int parent =
        shape.place(
            shape
                .parent()
                .orElseThrow(
                    () ->
                        EngineException.of(
                            ErrorCode.UNSUPPORTED_METHOD,
                            "%s has no HIERARCHICAL attribute, which this function needs;"
                                + " mark the attribute that holds the parent's key as HIERARCHICAL"
                                + " in CREATE DICTIONARY",
                            shape.name())));
    Expression levels =
        arguments.size() > 2
            ? arguments.get(2)
            : Literal.IntegerLiteral.of(name.equals("dictGetChildren") ? 1 : 0);
    List<TypedExpression> compiled = keys(arguments.subList(1, 2));
    compiled.add(1, compiler.compile(converted(levels, PlainType.UINT64)));
    boolean up = name.equals("dictGetHierarchy");
    return result(
        compiled,
        "",
        new DataType.ArrayType(PlainType.UINT64),
        (args, count) -> {
          DictionaryHierarchy tree = hierarchy(parent);
          return DictionaryHierarchy.arrays(
              count,
              row ->
                  args[0].isNull(row) || changed(args, 2, row)
                      ? List.of()
                      : up
                          ? tree.upwards(((Values.Longs) args[0]).get(row))
                          : tree.downwards(
                              ((Values.Longs) args[0]).get(row),
                              ((Values.Longs) args[1]).get(row)));
        });
  }

  /** A call that is bound to the dictionary, and to the variant that says what it reads there. */
  private TypedExpression result(
      List<TypedExpression> keys, String variant, DataType type, Kernel kernel) {
    String text =
        keys.stream()
            .map(TypedExpression::text)
            .collect(
                Collectors.joining(
                    ", ",
                    name + "(" + Identifiers.quoteString(shape.name() + " " + variant) + ", ",
                    ")"));
    TypedExpression.FunctionResult result =
        new TypedExpression.FunctionResult(
            name, keys, new Function.Resolved(type, kernel), text, null, List.of(shape, variant));
    return keys.stream().allMatch(key -> key.constantValue().isPresent())
        ? compiler.folded(result)
        : result;
  }

  /** All batches see the rows that the first has seen. */
  private synchronized LookupRows rows() {
    if (rows == null) {
      rows = lookup.rows();
    }
    return rows;
  }

  private synchronized DictionaryHierarchy hierarchy(int parent) {
    if (hierarchy == null) {
      hierarchy = new DictionaryHierarchy(rows(), parent);
    }
    return hierarchy;
  }

  private static Expression call(String function, List<Expression> first, List<Expression> rest) {
    return new FunctionCall(
        function, List.of(), Stream.concat(first.stream(), rest.stream()).toList(), false);
  }

  private static Expression element(Expression tuple, int index) {
    return tuple.bare() instanceof FunctionCall call
            && call.name().equals("tuple")
            && index < call.arguments().size()
        ? call.arguments().get(index)
        : FunctionCall.of("tupleElement", tuple, Literal.IntegerLiteral.of(index + 1));
  }

  private String text(Expression argument) {
    if (compiler.compile(argument).constantValue().orElse(null) instanceof Values.Strings text
        && !text.isNull(0)) {
      return ByteText.of(text.get(0));
    }
    throw EngineException.of(
        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
        "function %s: expected a constant string, found %s",
        name,
        argument.text());
  }

  private void requireCount(int least, int most) {
    if (arguments.size() < least || arguments.size() > most) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "function %s has %d arguments, expected %s",
          name,
          arguments.size(),
          least == most
              ? least
              : arguments.size() < least ? "at least " + least : "at most " + most);
    }
  }
}
