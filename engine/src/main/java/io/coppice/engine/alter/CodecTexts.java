package io.coppice.engine.alter;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Definition;
import io.coppice.language.type.DataType;
import io.coppice.parts.compress.CodecChain;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Codecs with the arguments that ClickHouse adds when it writes a definition down: {@code Delta} of
 * an Int64 is {@code Delta(8)}, {@code ZSTD} is {@code ZSTD(1)}. Stateless.
 */
public final class CodecTexts {
  private static final Pattern WITH_NUMBER = Pattern.compile("\\w+\\(([0-9]+)\\)");

  private CodecTexts() {}

  /** The column with its codecs said completely; as it is where they are not understood. */
  public static Column complete(Column column) {
    if (column.codecs().isEmpty() || column.type().isEmpty()) {
      return column;
    }
    List<DataType> types = values(column.type().get()).toList();
    // Codecs that differ between the elements of a tuple or a map stay as they are written.
    List<List<Definition>> completed =
        types.stream()
            .map(type -> column.codecs().stream().map(c -> complete(c, type)).toList())
            .distinct()
            .toList();
    List<Definition> codecs = completed.size() == 1 ? completed.get(0) : column.codecs();
    return new Column(
        column.name(),
        column.type(),
        column.defaults(),
        column.comment(),
        codecs,
        column.statistics(),
        column.ttl(),
        column.settings());
  }

  private static Definition complete(Definition codec, DataType type) {
    if (!codec.arguments().isEmpty() || codec.name().equals("Default")) {
      return codec;
    }
    Optional<String> text = text(codec, type);
    Matcher number = WITH_NUMBER.matcher(text.orElse(""));
    return number.matches()
        ? new Definition(
            codec.name(), List.of(Literal.IntegerLiteral.of(Long.parseLong(number.group(1)))))
        : codec;
  }

  private static Optional<String> text(Definition codec, DataType type) {
    try {
      return Optional.of(
          CodecChain.parse(codec.text(), type, CodecChain.LZ4).codecs().get(0).text());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // said where the definition is checked
    }
  }

  private static Stream<DataType> values(DataType given) {
    DataType type = given.storage();
    boolean leaf = type.isLowCardinality() || !type.isTuple() && type.children().isEmpty();
    return leaf ? Stream.of(type) : type.children().stream().flatMap(CodecTexts::values);
  }
}
