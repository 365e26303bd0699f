package io.coppice.expression.function;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.table.BytesTable;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Lets a function that prints times take a column of zones. It runs once for each zone of a batch.
 */
public final class PerZoneCalls {
  private PerZoneCalls() {}

  /**
   * The function with a zone that may differ from row to row.
   *
   * @param index of the zone among the arguments, which the function wants as a constant
   */
  public static Function of(int index, Function function) {
    return call -> {
      if (call.count() <= index
          || call.type(index).bare() != PlainType.STRING
          || call.arguments().get(index).constant().isPresent()) {
        return function.resolve(call);
      }
      DataType plain =
          function
              .resolve(inZone(call, index, Values.Strings.constant(ByteText.bytes("UTC"))))
              .type();
      DataType type = call.type(index).nullable() ? Types.nullable(plain) : plain;
      return Function.Resolved.byColumns(
          type, (args, rows) -> run(function, call, index, type, args, rows));
    };
  }

  private static Call inZone(Call call, int index, Values zone) {
    List<Function.Argument> arguments = new ArrayList<>(call.arguments());
    arguments.set(index, new Function.Argument(PlainType.STRING, Optional.of(zone)));
    return call.withArguments(arguments);
  }

  private static Values run(
      Function function, Call call, int index, DataType type, Values[] args, int rows) {
    Values.Strings zones = (Values.Strings) args[index].full(rows);
    BytesTable names = new BytesTable();
    int[] zoneOf = Heap.ints(rows);
    Arrays.setAll(
        zoneOf,
        row -> zones.isNull(row) ? -1 : names.number(zones.bytes, zones.from(row), zones.to(row)));
    // The first value stands for the rows whose zone is NULL.
    List<Values> results = new ArrayList<>(List.of(DefaultValues.of(type).full(1)));
    int[] places = Heap.ints(rows);
    int[] chosen = Heap.ints(rows);
    for (int zone = 0, next = 1; zone < names.count(); zone++) {
      Cancellation.spend(rows);
      int count = 0;
      for (int row = 0; row < rows; row++) {
        if (zoneOf[row] == zone) {
          chosen[count++] = row;
          places[row] = next++;
        }
      }
      Values[] some = args.clone();
      for (int i = 0; i < some.length; i++) {
        some[i] = args[i].constant() ? args[i] : args[i].pick(chosen, count);
      }
      some[index] = Values.Strings.constant(zones.get(chosen[0]));
      results.add(
          function.resolve(inZone(call, index, some[index])).kernel().run(some, count).full(count));
    }
    return Concatenation.of(results.toArray(Values[]::new)).pick(places, rows);
  }
}
