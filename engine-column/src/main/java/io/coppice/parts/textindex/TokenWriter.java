package io.coppice.parts.textindex;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.table.TextIndexLayout;
import java.io.IOException;

/** Writes the dictionary and the posting lists of an index, token by token in byte order. */
final class TokenWriter {
  private final TextIndexLayout layout;
  private final TextIndexWriter.Output output;
  private final TextIndexHeader.Builder header = new TextIndexHeader.Builder();
  private final DictionaryBlock.Builder block;
  private final PostingWriter postings;
  private boolean begun;

  TokenWriter(TextIndexLayout layout, TextIndexWriter.Output output) {
    this.layout = layout;
    this.output = output;
    this.block = new DictionaryBlock.Builder(layout.frontCoding());
    this.postings = new PostingWriter(layout, output);
  }

  /** Begins the present token of a run. The result takes its rows, of which it needs one. */
  TokenRun.Rows begin(TokenRun run) {
    if (begun && !block.precedes(run.text, run.from, run.to)) {
      throw new EngineException(
          ErrorCode.CORRUPTED_DATA,
          "a text index that is being merged is damaged: its tokens are out of order; run CHECK TABLE to find the part, and restore that part from a replica or a backup");
    }
    begun = true;
    if (block.count() == 0) {
      header.firstToken(run.text, run.from, run.to);
    }
    block.add(run.text, run.from, run.to);
    return postings;
  }

  /** Whether a run is at the token that was begun last. */
  boolean isAt(TokenRun run) {
    return block.endsWith(run.text, run.from, run.to);
  }

  /** Ends a token. */
  void end() throws IOException {
    postings.finish(block.entries);
    if (block.count() == layout.dictionaryBlockTokens()) {
      endBlock();
    }
  }

  private void endBlock() throws IOException {
    Cancellation.current().check();
    ByteWriter bytes = block.finish();
    header.offset(output.dictionary(bytes.array(), bytes.size()));
  }

  /** Writes the rest, and returns the content of the header. */
  byte[] finish() throws IOException {
    if (block.count() > 0) {
      endBlock();
    }
    postings.flush();
    return header.finish(layout.bitPacking());
  }
}
