package io.coppice.parts.textindex;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import java.util.Arrays;

/**
 * Reads a block of the dictionary: first its tokens, then the entries of some of them.
 *
 * <pre>
 *   varint    1 if the tokens are front coded, else 0
 *   varint    number of tokens
 *   tokens    in byte order, each a string. With front coding, each but the first is a varint of
 *             the bytes that it shares with the one before, and a string of the rest
 *   entries   a {@link PostingList} for each token
 * </pre>
 */
final class DictionaryBlock {
  private final ByteReader in;
  private final boolean frontCoded;
  private final int count;
  private int tokensRead;
  private int entriesRead;

  /** The present token is the first {@link #size} bytes. */
  byte[] token = new byte[64];

  int size;

  DictionaryBlock(ByteReader in) {
    this.in = in;
    this.frontCoded = in.count("format of tokens", 1) == 1;
    this.count = in.count("tokens of a block", in.remaining());
  }

  /** Goes to the next token, if there is one. */
  boolean next() {
    if (tokensRead == count) {
      return false;
    }
    int shared = frontCoded && tokensRead > 0 ? in.count("bytes shared with a token", size) : 0;
    int rest = in.count("bytes of a token", in.remaining());
    size = shared + rest;
    if (size > token.length) {
      token = Heap.copyOf(token, size + size / 8);
    }
    in.read(token, shared, rest);
    tokensRead++;
    return true;
  }

  /** Goes behind the last token, where the entries begin. */
  void skipTokens() {
    for (; tokensRead < count; tokensRead++) {
      if (frontCoded && tokensRead > 0) {
        in.varUInt();
      }
      in.skip(in.count("bytes of a token", in.remaining()));
    }
  }

  /** The place of the present token in the block. */
  int place() {
    return tokensRead - 1;
  }

  /** The entry at a place, once all tokens are read. Places ascend. */
  PostingList entry(int place, int partRows) {
    for (; entriesRead < place; entriesRead++) {
      PostingList.skip(in);
    }
    entriesRead++;
    return PostingList.read(in, partRows);
  }

  /** Gathers one block after another. */
  static final class Builder {
    private final boolean frontCoded;
    private final ByteWriter tokens = new ByteWriter();
    private final ByteWriter previous = new ByteWriter();
    private final ByteWriter block = new ByteWriter();
    private int count;

    /** Takes the entry of each token. */
    final ByteWriter entries = new ByteWriter();

    Builder(boolean frontCoded) {
      this.frontCoded = frontCoded;
    }

    int count() {
      return count;
    }

    void add(byte[] text, int from, int to) {
      int shared = 0;
      if (frontCoded && count > 0) {
        shared = Arrays.mismatch(previous.array(), 0, previous.size(), text, from, to);
        tokens.varUInt(shared);
      }
      tokens.varUInt(to - from - shared).bytes(text, from + shared, to - from - shared);
      previous.clear();
      previous.bytes(text, from, to - from);
      count++;
    }

    /** Whether the token that was added last is this one. */
    boolean endsWith(byte[] text, int from, int to) {
      return Arrays.equals(previous.array(), 0, previous.size(), text, from, to);
    }

    /** Whether a token sorts after the one that was added last, in this block or the one before. */
    boolean precedes(byte[] text, int from, int to) {
      return Arrays.compareUnsigned(previous.array(), 0, previous.size(), text, from, to) < 0;
    }

    /** The block's bytes, valid until the next call. */
    ByteWriter finish() {
      block.clear();
      block.varUInt(frontCoded ? 1 : 0).varUInt(count);
      block.bytes(tokens.array(), 0, tokens.size()).bytes(entries.array(), 0, entries.size());
      tokens.clear();
      entries.clear();
      count = 0;
      return block;
    }
  }
}
