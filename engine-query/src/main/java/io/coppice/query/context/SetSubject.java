package io.coppice.query.context;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.parse.EnumNames;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import io.coppice.query.exec.OutputColumn;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The facts about the left side of IN that matter when the rows of a query become a list, because a
 * list finds more values than those rows do. There a DateTime stands for its day beside a date, and
 * a text may be the number of an enum's element.
 *
 * @param withEnums its type, if that is known and has an enum
 */
public record SetSubject(boolean isKnown, boolean mayHoldDates, Optional<DataType> withEnums) {
  /** A side that has the type of the members. */
  public static final SetSubject OF_SAME_TYPE = new SetSubject(true, false, Optional.empty());

  /** The facts about an expression. Its type is unknown if these columns do not determine it. */
  public static SetSubject of(Context context, Expression side, Map<String, DataType> columns) {
    try {
      DataType type = context.compiler(columns).typeOf(side);
      return new SetSubject(
          true,
          LeafTypes.any(type, leaf -> leaf == PlainType.DATE || leaf == PlainType.DATE32),
          Optional.of(type).filter(any -> LeafTypes.any(type, DataType::isEnum)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return new SetSubject(false, true, Optional.empty());
    }
  }

  /** Whether a list can stand for rows of these columns. An unknown side may have enums. */
  boolean takesListOf(List<OutputColumn> members) {
    return isKnown
        || members.stream()
            .noneMatch(column -> LeafTypes.any(column.type(), DataType::isStringOrFixedString));
  }

  /** Whether a row has a text beside an enum, and no element has that name. */
  boolean rulesOut(List<Values> columns, List<DataType> types, int row) {
    return withEnums.isPresent()
        && (columns.size() == 1
            ? isNoName(columns.get(0), row, types.get(0), withEnums.get().bare())
            : hasNoName(columns, row, types, withEnums.get().bare()));
  }

  private static boolean hasNoName(
      List<Values> elements, int row, List<DataType> types, DataType side) {
    return side.isTuple()
        && side.children().size() == elements.size()
        && IntStream.range(0, elements.size())
            .anyMatch(
                i -> isNoName(elements.get(i), row, types.get(i), side.children().get(i).bare()));
  }

  private static boolean isNoName(Values values, int row, DataType declared, DataType side) {
    DataType type = declared.bare();
    if (values.isNull(row)) {
      return false;
    }
    if (values instanceof Values.Tuples tuples && type.isTuple()) {
      return hasNoName(tuples.elements, tuples.at(row), type.children(), side);
    }
    if (values instanceof Values.Lists lists && (side.isArray() || side.isMap())) {
      DataType element = LeafTypes.element(side).bare();
      return IntStream.range(lists.offsets[lists.at(row)], lists.offsets[lists.at(row) + 1])
          .anyMatch(i -> isNoName(lists.elements, i, LeafTypes.element(type), element));
    }
    return values instanceof Values.Strings texts
        && type.isStringOrFixedString()
        && side instanceof DataType.EnumType names
        && !new EnumNames(names).isName(texts.get(row));
  }
}
