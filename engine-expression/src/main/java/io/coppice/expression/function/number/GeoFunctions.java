package io.coppice.expression.function.number;

import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.function.array.LambdaFunctions;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.floating.Arcs;
import io.coppice.parts.floating.Circle;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Distances on the Earth, geohashes, and points in shapes. Stateless. */
public final class GeoFunctions {
  private static final double EARTH_RADIUS_METERS = 6_371_007.180918475;
  private static final String BASE32 = "0123456789bcdefghjkmnpqrstuvwxyz";
  private static final int MAX_CHARACTERS = 12;

  private GeoFunctions() {}

  public static void register(Family family) {
    String points = "(fraction, small, 37.6, 55.7)";
    family.add(
        "greatCircleDistance" + points,
        "The meters between two longitudes and latitudes, on a sphere.",
        "round(greatCircleDistance(0, 0, 1, 0) / 1000) => 111",
        call -> arc(call, EARTH_RADIUS_METERS));
    family.add(
        "greatCircleAngle" + points,
        "The degrees between two longitudes and latitudes.",
        "round(greatCircleAngle(0, 0, 45, 0)) => 45",
        call -> arc(call, 180 / Math.PI));
    family.add(
        "geohashEncode(fraction, fraction, 6)",
        "The geohash of a longitude and a latitude, of an optional length (12).",
        "geohashEncode(-5.6, 42.6, 5) => 'ezs42'",
        GeoFunctions::encode);
    family.add(
        "geohashDecode('ezs42')",
        "The longitude and the latitude of the middle of a geohash's cell.",
        "geohashDecode('s') => (22.5,22.5)",
        GeoFunctions::decode);
    family.add(
        "pointInPolygon((0.5, 0.5), [(0, 0), (1, 0), (0, 3)])",
        "Whether a point is in a ring and not in its holes, or in one of several polygons. The border may count either way.",
        "pointInPolygon((1, 1), [(0, 0), (3, 0), (0, 3)]) => 1",
        GeoFunctions::inPolygon);
    family.add(
        "pointInEllipses(fraction, fraction, 0.5, 0.5, 0.4, 0.2)",
        "Whether a point is in any ellipse, each of a center and two half axes.",
        "pointInEllipses(1., 1., 0., 0., 2., 2.) => 1",
        call -> {
          call.requireCount(6, Integer.MAX_VALUE);
          call.requireNumbers(0, call.count());
          return Formulas.of(
              call,
              (call.count() - 2) / 4 * 4 + 2,
              IntStream.iterate(2, i -> i + 3 < call.count(), i -> i + 4)
                  .mapToObj(
                      i ->
                          "pow((a - %s) / %s, 2) + pow((b - %s) / %s, 2) <= 1"
                              .formatted(
                                  Formulas.name(i),
                                  Formulas.name(i + 2),
                                  Formulas.name(i + 1),
                                  Formulas.name(i + 3)))
                  .collect(Collectors.joining(" OR ")));
        });
  }

  /** By the haversine formula. ClickHouse interpolates in tables, which differs by about 0.01 %. */
  private static Resolved arc(Call call, double perRadian) {
    call.requireCount(4, 4);
    call.requireNumbers(0, 4);
    DataType type =
        call.arguments().stream().anyMatch(argument -> argument.type() == PlainType.FLOAT64)
            ? PlainType.FLOAT64
            : PlainType.FLOAT32;
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          double[][] degrees = call.doubleColumns(args, 4, rows);
          return Loops.doubleRows(
              rows,
              false,
              type,
              row -> {
                double from = Math.toRadians(degrees[1][row]);
                double to = Math.toRadians(degrees[3][row]);
                double north = Circle.sin((to - from) / 2);
                double east = Circle.sin(Math.toRadians(degrees[2][row] - degrees[0][row]) / 2);
                return 2
                    * perRadian
                    * Arcs.asin(
                        Math.sqrt(
                            Math.max(
                                0,
                                Math.min(
                                    1,
                                    north * north
                                        + Circle.cos(from) * Circle.cos(to) * east * east))));
              });
        });
  }

  private static Resolved encode(Call call) {
    call.requireCount(2, 3);
    call.requireNumbers(0, 2);
    if (call.count() == 3) {
      TextArguments.integer(call, 2);
    }
    return Resolved.byColumns(
        PlainType.STRING,
        (args, rows) -> {
          double[][] degrees = call.doubleColumns(args, 2, rows);
          Values.Longs lengths = TextArguments.integers(args, 2, MAX_CHARACTERS);
          double[] middles = new double[2];
          return TextLoops.rows(
              rows,
              false,
              null,
              (row, out) -> {
                long length =
                    lengths.get(row) < 1
                        ? MAX_CHARACTERS
                        : Math.min(MAX_CHARACTERS, lengths.get(row));
                Arrays.fill(middles, 0);
                for (int bit = 0, digit = 0; bit < 5 * length; bit++) {
                  boolean upper = degrees[bit % 2][row] >= middles[bit % 2];
                  middles[bit % 2] += upper ? step(bit) : -step(bit);
                  digit = (digit << 1 | (upper ? 1 : 0)) & 31;
                  if (bit % 5 == 4) {
                    out.put(BASE32.charAt(digit));
                  }
                }
              });
        });
  }

  /** How far a bit of a geohash moves the middle of the cell. Even bits are of the longitude. */
  private static double step(int bit) {
    return 90.0 / (1L << ((bit + 1) / 2));
  }

  private static Resolved decode(Call call) {
    TextArguments.strings(call, 1);
    return Resolved.byColumns(
        Parser.type("Tuple(longitude Float64, latitude Float64)"),
        (args, rows) -> {
          Values.Strings hashes = (Values.Strings) args[0];
          double[][] middles = new double[2][rows];
          Loops.each(
              rows,
              row -> {
                for (int bit = 0; bit < 5 * Math.min(MAX_CHARACTERS, hashes.length(row)); bit++) {
                  int digit = BASE32.indexOf(hashes.bytes[hashes.from(row) + bit / 5]);
                  middles[bit % 2][row] +=
                      (digit >> (4 - bit % 5) & 1) == 1 ? step(bit) : -step(bit);
                }
              });
          return new Values.Tuples(
              rows,
              List.of(
                  new Values.Doubles(middles[0], false, null),
                  new Values.Doubles(middles[1], false, null)),
              false,
              null);
        });
  }

  /** The x or the y of so many points. */
  private static double[] coordinates(Values points, DataType type, int axis, int count) {
    return NumberColumns.doubles(
            ((Values.Tuples) points.full(count)).elements.get(axis).full(count),
            type.bare().children().get(axis).bare())
        .values();
  }

  private static Resolved inPolygon(Call call) {
    call.requireCount(2, Integer.MAX_VALUE);
    for (int i = 0; i < call.count(); i++) {
      DataType point = call.type(i).bare();
      int depth = 0;
      for (; point.isArray(); depth++) {
        point = point.children().get(0).bare();
      }
      if (!point.isTuple()
          || point.children().size() != 2
          || !point.children().stream().allMatch(DataType::isNumber)
          || (i == 0) != (depth == 0)
          || depth > 3) {
        throw call.illegalType(i);
      }
    }
    DataType element = LambdaFunctions.element(call, 1).bare();
    if (call.count() > 2) {
      String others =
          IntStream.range(2, call.count())
              .mapToObj(i -> "pointInPolygon(a, " + Formulas.name(i) + ")")
              .collect(Collectors.joining(" OR ", "(", ")"));
      return Formulas.of(
          call,
          call.count(),
          "pointInPolygon(a, b) " + (element.isTuple() ? "AND NOT " : "OR ") + others);
    }
    if (element.isArray()) {
      return Formulas.of(
          call,
          2,
          element.children().get(0).bare().isArray()
              ? "arrayExists(x -> pointInPolygon(a, x), b)"
              : "pointInPolygon(a, b[1]) AND NOT arrayExists(x -> pointInPolygon(a, x), arrayPopFront(b))");
    }
    return Resolved.byColumns(
        PlainType.UINT8,
        (args, rows) -> {
          double[] x = coordinates(args[0], call.type(0), 0, rows);
          double[] y = coordinates(args[0], call.type(0), 1, rows);
          Values.Lists rings = ((Values.Lists) args[1]).packed(args[1].size());
          double[] xs = coordinates(rings.elements, element, 0, rings.elements.size());
          double[] ys = coordinates(rings.elements, element, 1, rings.elements.size());
          return Loops.rows(
              rows,
              false,
              PlainType.UINT8,
              row -> {
                // A ray to the right crosses the border of a point inside an odd number of times.
                int crossings = 0;
                int end = rings.offsets[args[1].at(row) + 1];
                for (int i = rings.offsets[args[1].at(row)], j = end - 1; i < end; j = i++) {
                  if ((ys[i] > y[row]) != (ys[j] > y[row])
                      && x[row] < (xs[j] - xs[i]) * (y[row] - ys[i]) / (ys[j] - ys[i]) + xs[i]) {
                    crossings++;
                  }
                }
                return crossings & 1;
              });
        });
  }
}
