package io.coppice.parts.search;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.search.TokenQueries.Search;
import io.coppice.parts.skip.LikePattern;
import io.coppice.parts.textindex.Tokenizer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The tokens that a string must have to equal a constant, or to contain one.
 *
 * @param unprocessed whether the preprocessor is still to change the strings
 * @param type of the strings: String or FixedString
 * @param nullable whether a condition on them may be NULL
 */
record IndexedStrings(TextIndex index, boolean unprocessed, DataType type, boolean nullable) {
  /** Shorter pieces are in too many tokens. */
  private static final int MIN_PIECE_BYTES = 4;

  Optional<Search> equal(byte[] constant) {
    boolean fixed = type.isFixedString();
    byte[] value = fixed ? Arrays.copyOf(constant, type.widthBytes()) : constant;
    if (unprocessed) {
      Expression typed =
          Expression.FunctionCall.of(
              "CAST", Literal.StringLiteral.of(value), new Literal.StringLiteral(type.text()));
      value = index.preprocess(typed);
    }
    boolean exact = !fixed && !unprocessed && !index.hasPostprocessor();
    return all(index.needles(value))
        .map(
            query ->
                new Search(query, exact && index.cutting().equals(Tokenizer.whole()), nullable));
  }

  private Optional<TokenQuery> all(List<byte[]> tokens) {
    return tokens.isEmpty()
        ? Optional.empty()
        : Optional.of(new TokenQuery.Tokens(index, true, Tokenizer.distinct(tokens)));
  }

  Optional<Search> like(byte[] pattern) {
    LikePattern like = LikePattern.of(pattern);
    Optional<Search> search = contain(like.pieces(), like.startsPlain(), like.endsPlain());
    // A piece without separators lies within one token, so the dictionary knows where it is.
    return search.map(
        found ->
            found.query() instanceof TokenQuery.Piece piece
                    && !unprocessed
                    && type == PlainType.STRING
                    && pattern.length == piece.piece().length + 2
                    && pattern[0] == '%'
                    && pattern[pattern.length - 1] == '%'
                    && isAscii(pattern)
                ? new Search(piece, true, nullable)
                : found);
  }

  Optional<Search> contain(byte[] piece, boolean atStart, boolean atEnd) {
    return contain(List.of(piece), atStart, atEnd);
  }

  /**
   * Of strings that have all of the pieces, perhaps the first at the start or the last at the end.
   */
  private Optional<Search> contain(List<byte[]> pieces, boolean atStart, boolean atEnd) {
    List<byte[]> tokens = new ArrayList<>();
    List<byte[]> sure = new ArrayList<>();
    List<TokenQuery.Piece> fragments = new ArrayList<>();
    for (int i = 0; i < pieces.size(); i++) {
      byte[] piece = pieces.get(i);
      if (unprocessed ? index.onlyChangesCase() && isAscii(piece) : isUtf8(piece)) {
        byte[] text = unprocessed ? index.preprocess(Literal.StringLiteral.of(piece)) : piece;
        boolean starts = atStart && i == 0;
        boolean ends = atEnd && i == pieces.size() - 1 && type == PlainType.STRING;
        cut(text, starts, ends, tokens, fragments);
        if (index.cutting().countsCharacters()) {
          cut(
              starts ? text : Tokenizer.beyondBrokenCharacter(text),
              starts,
              ends,
              sure,
              new ArrayList<>());
        }
      }
    }
    if (index.cutting().countsCharacters() && !tokens.isEmpty()) {
      return Optional.of(
          Search.hint(
              new TokenQuery.Characters(
                  new TokenQuery.Tokens(index, true, Tokenizer.distinct(tokens)),
                  all(sure).orElse(new TokenQuery.AllOf(List.of())))));
    }
    boolean searchable = !index.hasPostprocessor() && index.cutting().onlySeparates();
    return all(tokens)
        .or(
            () ->
                fragments.stream()
                    .filter(one -> searchable && one.piece().length >= MIN_PIECE_BYTES)
                    .max(
                        Comparator.comparing(TokenQuery.Piece::atStart)
                            .thenComparingInt(one -> one.piece().length)))
        .map(Search::hint);
  }

  /** Adds the whole tokens of a piece, and what it has of tokens that may go on beyond it. */
  private void cut(
      byte[] piece,
      boolean atStart,
      boolean atEnd,
      List<byte[]> tokens,
      List<TokenQuery.Piece> fragments) {
    Tokenizer tokenizer = index.cutting();
    int from = 0;
    int to = piece.length;
    if (!tokenizer.overlaps()) {
      while (!atStart && from < to && !tokenizer.separates(piece[from])) {
        from++;
      }
      if (from == to && !atStart) {
        fragments.add(new TokenQuery.Piece(index, piece, false, atEnd));
        return;
      }
      while (!atEnd && to > from && !tokenizer.separates(piece[to - 1])) {
        to--;
      }
      fragments.add(new TokenQuery.Piece(index, Arrays.copyOf(piece, from), false, true));
      fragments.add(
          new TokenQuery.Piece(index, Arrays.copyOfRange(piece, to, piece.length), true, false));
    }
    tokens.addAll(index.needles(Arrays.copyOfRange(piece, from, to)));
  }

  private static boolean isAscii(byte[] text) {
    return IntStream.range(0, text.length).allMatch(i -> text[i] >= 0);
  }

  private static boolean isUtf8(byte[] text) {
    return Arrays.equals(
        text, new String(text, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8));
  }
}
