package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_ON_TEXT;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_SEARCH;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.regex.CaseFolding;
import io.coppice.expression.regex.Needle;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.textindex.Tokenizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** Cuts strings into tokens, and searches for tokens. Stateless. */
public final class TokenFunctions {
  /** Up to so many words are searched for one by one, which is faster than cutting the text. */
  private static final int MAX_SEARCHED = 4;

  private TokenFunctions() {}

  public static void register(Family family) {
    family.add(
        "tokens(String)",
        "The tokens of a string. Further arguments are a tokenizer and its parameters.",
        "tokens('abc', 'ngrams', 2) => ['ab','bc']",
        TokenFunctions::tokens);
    family.add(
        "hasToken(String, const 'blue')",
        "Whether a word occurs between ASCII separators.",
        "hasToken('a bc', 'b') => 0",
        call -> hasToken(call, false, false),
        SAFE_ON_TEXT);
    family.add(
        "hasTokenOrNull(String, const 'blue')",
        "As `hasToken`, but NULL if the word has a separator.",
        "hasTokenOrNull('a bc', 'a b') => NULL",
        call -> hasToken(call, false, true));
    family.add(
        "hasTokenCaseInsensitive(String, const 'BLUE')",
        "As `hasToken`, ignoring the case of ASCII letters.",
        "hasTokenCaseInsensitive('a bc', 'BC') => 1",
        call -> hasToken(call, true, false));
    family.add(
        "hasTokenCaseInsensitiveOrNull(String, const 'BLUE')",
        "As `hasTokenOrNull`, ignoring the case of ASCII letters.",
        "hasTokenCaseInsensitiveOrNull('a bc', 'BC') => 1",
        call -> hasToken(call, true, true));
    family.add(
        "hasAnyTokens(String, const 'blue red')",
        "Whether a string or an array of strings has one of the tokens of a string, or one of an array of tokens. A third argument is the tokenizer.",
        "hasAnyTokens('a bc', ['b', 'bc']) => 1",
        call -> hasTokens(call, false),
        SAFE_SEARCH);
    family.add(
        "hasAllTokens(String, const 'blue red')",
        "As `hasAnyTokens`, but all tokens must occur, and there must be one.",
        "hasAllTokens('a bc', 'bc, a') => 1",
        call -> hasTokens(call, true),
        SAFE_SEARCH);
    family.add(
        "hasPhrase(String, const 'blue red')",
        "Whether the tokens of a phrase occur one after another. A third argument is the tokenizer.",
        "hasPhrase('a b c', 'b, c') => 1",
        TokenFunctions::hasPhrase,
        SAFE_SEARCH);
  }

  /** The tokenizer that an argument names, with the parameters after it; else the default. */
  private static Tokenizer tokenizer(Call call, int index) {
    if (call.count() <= index) {
      return Tokenizer.words();
    }
    TextArguments.string(call, index);
    String name = call.constantText(index);
    if (call.count() == index + 1) {
      return Tokenizer.parse(name);
    }
    List<Expression> parameters = new ArrayList<>();
    for (int i = index + 1; i < call.count(); i++) {
      parameters.add(
          call.type(i).isArray()
              ? new Expression.FunctionCall(
                  "array",
                  List.of(),
                  strings(call, i).stream().<Expression>map(Literal.StringLiteral::of).toList(),
                  true)
              : Literal.IntegerLiteral.of(call.constantLong(i)));
    }
    return Tokenizer.of(name, parameters);
  }

  /** The elements of a constant array of strings. */
  private static List<byte[]> strings(Call call, int index) {
    if (!(call.type(index) instanceof ArrayType array)
        || (array.element().withoutLowCardinality() != PlainType.STRING
            && array.element() != PlainType.NOTHING)) {
      throw call.illegalType(index);
    }
    if (!(call.arguments().get(index).constant().orElse(null) instanceof Values.Lists list)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "function %s: argument %d must be a constant",
          call.name(),
          index + 1);
    }
    return IntStream.range(list.from(0), list.from(0) + list.length(0))
        .mapToObj(i -> ((Values.Strings) list.elements).get(i))
        .toList();
  }

  private static Resolved tokens(Call call) {
    call.requireCount(1, 5);
    TextArguments.string(call, 0);
    Tokenizer tokenizer = tokenizer(call, 1);
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) ->
            TextLoops.arrays(
                args[0],
                (bytes, from, to, out) ->
                    tokenizer.cut(
                        bytes, from, to, (text, at, size) -> out.add(text, at, at + size))));
  }

  private static boolean isWord(byte[] token) {
    return IntStream.range(0, token.length).noneMatch(i -> Tokenizer.words().separates(token[i]));
  }

  private static Resolved hasToken(Call call, boolean anyCase, boolean orNull) {
    call.requireCount(2, 2);
    TextArguments.string(call, 0);
    byte[] given = call.constantBytes(1);
    DataType type = orNull ? new NullableType(PlainType.UINT8) : PlainType.UINT8;
    if (!isWord(given) && orNull) {
      return new Resolved(
          type, (args, rows) -> Values.Longs.constant(0).withNulls(new boolean[] {true}));
    }
    if (!isWord(given)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: the token '%s' contains a separator, such as a space or punctuation; search"
              + " for one word at a time, or use LIKE",
          call.name(),
          call.constantText(1));
    }
    byte[] word = anyCase ? CaseFolding.lowerAscii(Values.Strings.constant(given)).get(0) : given;
    return new Resolved(
        type,
        (args, rows) -> {
          Values.Strings texts =
              anyCase ? CaseFolding.lowerAscii(args[0]) : (Values.Strings) args[0];
          Needle needle = new Needle(word).within(texts);
          return TextLoops.numbers(
              texts,
              PlainType.UINT8,
              (bytes, from, to) -> hasWord(bytes, from, to, needle) ? 1 : 0);
        });
  }

  private static boolean hasWord(byte[] bytes, int from, int to, Needle word) {
    for (int at = from; word.length() > 0; at++) {
      at = word.find(bytes, at, to);
      if (at < 0) {
        break;
      }
      int end = at + word.length();
      if ((at == from || Tokenizer.words().separates(bytes[at - 1]))
          && (end == to || Tokenizer.words().separates(bytes[end]))) {
        return true;
      }
    }
    return false;
  }

  private static Resolved hasTokens(Call call, boolean all) {
    call.requireCount(2, 3);
    DataType text = call.type(0) instanceof ArrayType array ? array.element() : call.type(0);
    if (!text.bare().isStringOrFixedString()) {
      throw call.illegalType(0);
    }
    Tokenizer tokenizer = tokenizer(call, 2);
    List<byte[]> needles =
        Tokenizer.distinct(
            call.type(1) == PlainType.STRING
                ? tokenizer.needles(call.constantBytes(1))
                : strings(call, 1));
    if (tokenizer.equals(Tokenizer.words())
        && !call.type(0).isArray()
        && !needles.isEmpty()
        && needles.size() <= MAX_SEARCHED
        && needles.stream().allMatch(TokenFunctions::isWord)) {
      return new Resolved(PlainType.UINT8, (args, rows) -> hasWords(args[0], needles, all));
    }
    TokenNumbers numbers = new TokenNumbers(needles);
    int needed = all ? Math.max(1, needles.size()) : 1;
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Counter counter = new Counter(numbers, needles.size());
          return Loops.rows(
              args[0].size(),
              args[0].constant(),
              PlainType.UINT8,
              row -> counter.count(tokenizer, args[0], row) >= needed ? 1 : 0);
        });
  }

  private static Values hasWords(Values texts, List<byte[]> words, boolean all) {
    Needle[] needles =
        words.stream()
            .map(word -> new Needle(word).within((Values.Strings) texts))
            .toArray(Needle[]::new);
    return TextLoops.numbers(
        texts,
        PlainType.UINT8,
        (bytes, from, to) -> {
          for (Needle needle : needles) {
            if (hasWord(bytes, from, to, needle) != all) {
              return all ? 0 : 1;
            }
          }
          return all ? 1 : 0;
        });
  }

  private static Resolved hasPhrase(Call call) {
    call.requireCount(2, 3);
    TextArguments.string(call, 0);
    TextArguments.string(call, 1);
    Tokenizer tokenizer = tokenizer(call, 2);
    if (!tokenizer.findsPhrases()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "hasPhrase does not take the tokenizer %s; use one such as splitByNonAlpha",
          tokenizer.text());
    }
    List<byte[]> phrase = tokenizer.tokens(call.constantBytes(1));
    TokenNumbers numbers = new TokenNumbers(Tokenizer.distinct(phrase));
    int[] wanted = phrase.stream().mapToInt(one -> numbers.of(one, 0, one.length)).toArray();
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Phrase search = new Phrase(numbers, wanted);
          return TextLoops.numbers(
              args[0],
              PlainType.UINT8,
              (bytes, from, to) -> search.isIn(tokenizer, bytes, from, to) ? 1 : 0);
        });
  }

  /** Finds the place of a token among distinct ones. Immutable. */
  private static final class TokenNumbers {
    private final byte[][] tokens;

    /** A token's number and 1, or 0. */
    private final int[] slots;

    /** A bit for each length modulo 64 that a token has. */
    private long lengths;

    TokenNumbers(List<byte[]> distinct) {
      this.tokens = distinct.toArray(byte[][]::new);
      this.slots = new int[Math.max(64, 4 * Integer.highestOneBit(tokens.length))];
      for (int i = 0; i < tokens.length; i++) {
        slots[slot(tokens[i], 0, tokens[i].length)] = i + 1;
        lengths |= 1L << tokens[i].length;
      }
    }

    /** The token's number, or -1. */
    int of(byte[] text, int from, int size) {
      return (lengths >>> size & 1) == 0 ? -1 : slots[slot(text, from, size)] - 1;
    }

    private int slot(byte[] text, int from, int size) {
      int hash = 0;
      for (int i = from; i < from + size; i++) {
        hash = (hash + text[i]) * 0x9E3779B1;
      }
      for (int at = hash ^ hash >>> 16; ; at++) {
        int found = slots[at & (slots.length - 1)] - 1;
        if (found < 0
            || Arrays.equals(tokens[found], 0, tokens[found].length, text, from, from + size)) {
          return at & (slots.length - 1);
        }
      }
    }
  }

  /** Counts the distinct needles in one row after another. */
  private static final class Counter implements Tokenizer.Taker {
    private final TokenNumbers numbers;

    /** For each needle, the last turn in which it was found. */
    private final int[] seen;

    private int turn;
    private int count;

    Counter(TokenNumbers numbers, int needles) {
      this.numbers = numbers;
      this.seen = new int[needles];
    }

    int count(Tokenizer tokenizer, Values values, int row) {
      turn++;
      count = 0;
      if (values instanceof Values.Lists lists) {
        for (int i = lists.from(row); i < lists.from(row) + lists.length(row); i++) {
          cut(tokenizer, (Values.Strings) lists.elements, i);
        }
      } else {
        cut(tokenizer, (Values.Strings) values, row);
      }
      return count;
    }

    private void cut(Tokenizer tokenizer, Values.Strings texts, int row) {
      if (!texts.isNull(row)) {
        tokenizer.cut(texts.bytes, texts.from(row), texts.to(row), this);
      }
    }

    @Override
    public void take(byte[] text, int from, int size) {
      int number = numbers.of(text, from, size);
      if (number >= 0 && seen[number] != turn) {
        seen[number] = turn;
        count++;
      }
    }
  }

  /** Searches for a sequence of tokens, in the manner of Knuth, Morris and Pratt. */
  private static final class Phrase implements Tokenizer.Taker {
    private final TokenNumbers numbers;
    private final int[] wanted;

    /** How much of the phrase still matches when the token after so many does not. */
    private final int[] fallback;

    private int matched;

    Phrase(TokenNumbers numbers, int[] wanted) {
      this.numbers = numbers;
      this.wanted = wanted;
      this.fallback = new int[wanted.length + 1];
      for (int i = 1; i < wanted.length; i++) {
        fallback[i + 1] = step(fallback[i], wanted[i]);
      }
    }

    private int step(int before, int token) {
      int length = before;
      while (length > 0 && wanted[length] != token) {
        length = fallback[length];
      }
      return wanted[length] == token ? length + 1 : 0;
    }

    boolean isIn(Tokenizer tokenizer, byte[] bytes, int from, int to) {
      matched = 0;
      tokenizer.cut(bytes, from, to, this);
      return matched > 0 && matched == wanted.length;
    }

    @Override
    public void take(byte[] text, int from, int size) {
      if (matched < wanted.length) {
        matched = step(matched, numbers.of(text, from, size));
      }
    }
  }
}
