package io.coppice.parts.search;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.TextIndexLayout;
import io.coppice.parts.textindex.Tokenizer;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The arguments of {@code TYPE text(name = value, …)}. */
final class TextIndexArguments {
  private static final List<String> NAMES =
      List.of(
          "tokenizer",
          "preprocessor",
          "postprocessor",
          "dictionary_block_size",
          "dictionary_block_frontcoding_compression",
          "posting_list_block_size",
          "posting_list_codec",
          "support_phrase_search");

  private final Map<String, Expression> given = new HashMap<>();

  TextIndexArguments(List<Expression> arguments) {
    for (Expression argument : arguments) {
      if (!(argument.bare() instanceof FunctionCall pair
          && pair.name().equals("equals")
          && pair.arguments().size() == 2
          && pair.arguments().get(0) instanceof Expression.Identifier name
          && NAMES.contains(name.name()))) {
        throw bad(
            "the argument "
                + argument.text()
                + ", expected name = value with one of "
                + String.join(", ", NAMES));
      }
      if (given.put(name.name(), pair.arguments().get(1).bare()) != null) {
        throw bad("the argument " + name.name() + " twice");
      }
    }
  }

  Optional<Expression> get(String name) {
    return Optional.ofNullable(given.get(name));
  }

  Tokenizer tokenizer() {
    return Tokenizer.of(
        get("tokenizer").orElseThrow(() -> bad("no tokenizer, as in tokenizer = splitByNonAlpha")));
  }

  /** Whether the positions of tokens are to be stored. */
  boolean positions() {
    return flag("support_phrase_search", false);
  }

  TextIndexLayout layout(TextIndexLayout standard) {
    String codec =
        get("posting_list_codec")
            .map(value -> value instanceof Literal.StringLiteral text ? text.value() : value.text())
            .orElse(standard.bitPacking() ? "bitpacking" : "none");
    if (!codec.equals("none") && !codec.equals("bitpacking")) {
      throw bad("posting_list_codec = " + codec + ", expected none or bitpacking");
    }
    return new TextIndexLayout(
        size("dictionary_block_size", standard.dictionaryBlockTokens()),
        flag("dictionary_block_frontcoding_compression", standard.frontCoding()),
        size("posting_list_block_size", standard.postingBlockRows()),
        codec.equals("bitpacking"));
  }

  private boolean flag(String name, boolean standard) {
    return number(name, standard ? 1 : 0, 0, 1, "0 or 1") == 1;
  }

  private int size(String name, int standard) {
    return number(name, standard, 1, Integer.MAX_VALUE, "a whole number above 0");
  }

  /** No part has more rows than an int counts, so a greater number means the same as that. */
  private int number(String name, int standard, int least, int most, String expected) {
    Expression value = given.get(name);
    if (value == null) {
      return standard;
    }
    if (value instanceof Literal.IntegerLiteral literal && literal.value().signum() >= least) {
      int number = literal.value().min(BigInteger.valueOf(Integer.MAX_VALUE)).intValue();
      if (number <= most) {
        return number;
      }
    }
    throw bad(name + " = " + value.text() + ", expected " + expected);
  }

  private static EngineException bad(String what) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "the definition of a text index is invalid, because it has %s",
        what);
  }
}
