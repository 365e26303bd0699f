package io.coppice.parts.textindex;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.roaringbitmap.FastAggregation;
import org.roaringbitmap.RoaringBitmap;

/**
 * Finds the rows of a part that have tokens. Each search is among some wanted rows, and gives a new
 * bitmap of those that pass. Lists of tokens are in byte order and have none twice.
 */
public final class TextIndexReader {
  /** Bitmaps are united so many at a time. */
  private static final int UNITED = 64;

  /** The files of an index. */
  public interface Files {
    /** The size of the dictionary's file. */
    long dictionaryBytes();

    /** The content of the dictionary's frames between two offsets. */
    ByteReader dictionary(long from, long to) throws IOException;

    /** So many bytes of the file of postings, or all that are left. */
    ByteReader postings(long offset, int mostBytes) throws IOException;

    /** The name of that file. */
    String postingsName();
  }

  private final TextIndexHeader header;
  private final Files files;
  private final int partRows;

  public TextIndexReader(TextIndexHeader header, Files files, int partRows) {
    this.header = header;
    this.files = files;
    this.partRows = partRows;
  }

  /** The rows that have all of the tokens; none if there are no tokens. */
  public RoaringBitmap withAll(List<byte[]> tokens, RoaringBitmap wanted) throws IOException {
    List<PostingList> lists = find(tokens, true);
    if (lists.isEmpty() || lists.size() < tokens.size()) {
      return new RoaringBitmap();
    }
    lists.sort(Comparator.comparingInt(PostingList::rowCount));
    RoaringBitmap left = wanted;
    for (PostingList list : lists) {
      left = among(list.rows(files, left), left);
    }
    return left;
  }

  /** The rows that have one of the tokens. */
  public RoaringBitmap withAny(List<byte[]> tokens, RoaringBitmap wanted) throws IOException {
    List<RoaringBitmap> found = new ArrayList<>();
    for (PostingList list : find(tokens, false)) {
      unite(found, list.rows(files, wanted));
    }
    return among(found, wanted);
  }

  /**
   * The rows that have a token which contains a piece. Unless the piece begins the token, this
   * reads the whole dictionary.
   */
  public RoaringBitmap withPiece(byte[] piece, boolean atStart, boolean atEnd, RoaringBitmap wanted)
      throws IOException {
    List<RoaringBitmap> found = new ArrayList<>();
    int first = atStart ? Math.max(0, header.blockOf(piece, piece.length)) : 0;
    for (int number = first; number < header.blockCount(); number++) {
      DictionaryBlock block = block(number);
      List<Integer> places = new ArrayList<>();
      while (block.next()) {
        if (contains(block.token, block.size, piece, atStart, atEnd)) {
          places.add(block.place());
        }
      }
      for (int place : places) {
        unite(found, block.entry(place, partRows).rows(files, wanted));
      }
      int compared = Math.min(block.size, piece.length);
      if (atStart && Arrays.compareUnsigned(block.token, 0, compared, piece, 0, piece.length) > 0) {
        break;
      }
    }
    return among(found, wanted);
  }

  private static boolean contains(
      byte[] token, int size, byte[] piece, boolean atStart, boolean atEnd) {
    int last = atStart ? Math.min(0, size - piece.length) : size - piece.length;
    for (int at = atEnd ? Math.max(0, size - piece.length) : 0; at <= last; at++) {
      if (token[at] == piece[0]
          && Arrays.equals(token, at, at + piece.length, piece, 0, piece.length)) {
        return true;
      }
    }
    return false;
  }

  private static void unite(List<RoaringBitmap> found, RoaringBitmap more) {
    found.add(more);
    if (found.size() == UNITED) {
      RoaringBitmap first = found.get(0);
      first.or(FastAggregation.or(found.subList(1, UNITED).iterator()));
      found.clear();
      found.add(first);
    }
  }

  private RoaringBitmap among(List<RoaringBitmap> found, RoaringBitmap wanted) {
    return among(found.size() == 1 ? found.get(0) : FastAggregation.or(found.iterator()), wanted);
  }

  private RoaringBitmap among(RoaringBitmap rows, RoaringBitmap wanted) {
    if (!wanted.contains(0, partRows)) {
      rows.and(wanted);
    }
    return rows;
  }

  /** The entries of the tokens that the dictionary has; perhaps not all, if all are needed. */
  private List<PostingList> find(List<byte[]> tokens, boolean allNeeded) throws IOException {
    List<PostingList> lists = new ArrayList<>();
    for (int from = 0, to = 1; from < tokens.size(); from = to++) {
      int number = blockOf(tokens.get(from));
      while (to < tokens.size() && blockOf(tokens.get(to)) == number) {
        to++;
      }
      if (number >= 0) {
        find(tokens.subList(from, to), block(number), lists);
      }
      if (allNeeded && lists.size() < to) {
        break;
      }
    }
    return lists;
  }

  private int blockOf(byte[] token) {
    return header.blockOf(token, token.length);
  }

  private void find(List<byte[]> tokens, DictionaryBlock block, List<PostingList> lists) {
    List<Integer> places = new ArrayList<>();
    int next = 0;
    while (block.next()) {
      for (int order = 1; order > 0 && next < tokens.size(); ) {
        byte[] token = tokens.get(next);
        order = Arrays.compareUnsigned(block.token, 0, block.size, token, 0, token.length);
        next += order >= 0 ? 1 : 0;
        if (order == 0) {
          places.add(block.place());
        }
      }
    }
    places.forEach(place -> lists.add(block.entry(place, partRows)));
  }

  private DictionaryBlock block(int number) throws IOException {
    return new DictionaryBlock(content(number));
  }

  int blockCount() {
    return header.blockCount();
  }

  int partRows() {
    return partRows;
  }

  Files files() {
    return files;
  }

  /** The bytes of a block of the dictionary. */
  ByteReader content(int block) throws IOException {
    Cancellation.current().check();
    long end = files.dictionaryBytes();
    return files.dictionary(header.offset(block, end), header.offset(block + 1, end));
  }

  /**
   * Reads every token and every posting list. They are not compared with the part's rows.
   *
   * @throws EngineException if one cannot be understood, or could not be found by a search
   */
  public void readThrough() throws IOException {
    RoaringBitmap all = RoaringBitmap.bitmapOfRange(0, partRows);
    byte[] before = null;
    for (int number = 0; number < header.blockCount(); number++) {
      ByteReader in = content(number);
      DictionaryBlock block = new DictionaryBlock(in);
      while (block.next()) {
        byte[] token = Arrays.copyOf(block.token, block.size);
        if (blockOf(token) != number || Arrays.compareUnsigned(before, token) >= 0) {
          throw EngineException.of(
              ErrorCode.CORRUPTED_DATA,
              "%s: token %s of block %s is out of order; the text index is damaged, so restore the part from a replica or a backup",
              in.name(),
              block.place(),
              number);
        }
        before = token;
      }
      for (int place = 0; place <= block.place(); place++) {
        block.entry(place, partRows).rows(files, all);
      }
      in.expectEnd();
    }
  }
}
