package io.coppice.expression.function.text;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.stream.Collectors;

/** {@code errorCodeToName}, for all codes of ClickHouse, also those that never arise here. */
public final class ErrorNames {
  private ErrorNames() {}

  public static void register(Family family) {
    family.add(
        "errorCodeToName(small)",
        "The name of an error's code, or an empty string.",
        "errorCodeToName(60) => 'UNKNOWN_TABLE'",
        ErrorNames::resolve);
  }

  private static Resolved resolve(Call call) {
    call.requireCount(1, 1);
    DataType type = call.type(0);
    if (!type.isInteger() && !type.isFloat()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "errorCodeToName needs a number, found %s", type.text());
    }
    Map<Long, byte[]> names = read();
    byte[] none = {};
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values codes = Conversions.convert(args[0], type, PlainType.INT64, call, rows);
          Values.StringsBuilder out = new Values.StringsBuilder(codes.size());
          for (int row = 0; row < codes.size(); row++) {
            out.add(names.getOrDefault(((Values.Longs) codes).values()[row], none));
          }
          Values result = out.build(null);
          return codes.constant() ? result.asConstant() : result;
        });
  }

  private static Map<Long, byte[]> read() {
    try (InputStream in = ErrorNames.class.getResourceAsStream("errors-26.7.tsv")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .map(line -> line.split("\t", -1))
          .collect(
              Collectors.toMap(
                  row -> Long.valueOf(row[0]), row -> row[1].getBytes(StandardCharsets.UTF_8)));
    } catch (IOException e) {
      throw new UncheckedIOException("the list of errors inside the library", e);
    }
  }
}
