package io.coppice.parts.textindex;

import io.coppice.base.bytes.ByteReader;
import io.coppice.parts.format.RoaringBytes;
import java.io.IOException;

/** All tokens of a part's index, read from its files from the first to the last. */
final class StoredTokens extends TokenRun {
  private final TextIndexReader index;
  private final int[] buffer;
  private int nextBlock;

  /** Two readers of one block, whose entries follow all its tokens. */
  private DictionaryBlock tokens;

  private DictionaryBlock entries;
  private PostingList list;

  /**
   * @param buffer has room for {@link RoaringBytes#MAX_LISTED} rows, and may be shared
   */
  StoredTokens(TextIndexReader index, int[] buffer) {
    this.index = index;
    this.buffer = buffer;
  }

  @Override
  boolean next() throws IOException {
    while (tokens == null || !tokens.next()) {
      if (nextBlock == index.blockCount()) {
        return false;
      }
      ByteReader in = index.content(nextBlock++);
      byte[] content = in.bytes(in.remaining());
      tokens = new DictionaryBlock(new ByteReader(content, in.name()));
      entries = new DictionaryBlock(new ByteReader(content, in.name()));
      entries.skipTokens();
    }
    token(tokens.token, 0, tokens.size);
    list = entries.entry(tokens.place(), index.partRows());
    return true;
  }

  /** How many rows the present token has. */
  int rowCount() {
    return list.rowCount();
  }

  @Override
  void rows(Rows to) throws IOException {
    list.giveRows(index.files(), buffer, to);
  }
}
