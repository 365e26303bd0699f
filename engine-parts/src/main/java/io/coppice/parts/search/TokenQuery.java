package io.coppice.parts.search;

import java.util.List;

/** A question to text indexes, whose answer is a set of rows. */
public sealed interface TokenQuery {
  /** The rows that all of the queries give. Without queries, nothing is known. */
  record AllOf(List<TokenQuery> queries) implements TokenQuery {}

  /** The rows that one of the queries gives. */
  record AnyOf(List<TokenQuery> queries) implements TokenQuery {}

  /**
   * The rows that have all of the tokens, or one. No row has all of none.
   *
   * @param tokens distinct, in byte order
   */
  record Tokens(TextIndex index, boolean all, List<byte[]> tokens) implements TokenQuery {}

  /**
   * The rows that have the tokens of some pieces of text.
   *
   * @param sure what is left of that query where a broken character stands before each piece
   */
  record Characters(Tokens tokens, TokenQuery sure) implements TokenQuery {}

  /** The rows with a token that contains a piece, perhaps at its start or end. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Piece(TextIndex index, byte[] piece, boolean atStart, boolean atEnd)
      implements TokenQuery {}
}
