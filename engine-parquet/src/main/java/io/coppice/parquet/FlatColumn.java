package io.coppice.parquet;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.format.Encoding;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Type;

/**
 * Decodes a column of numbers or strings outside of lists and groups onto the heap. Pages with a
 * dictionary keep their codes. Confined to one thread.
 */
final class FlatColumn implements ColumnDecoder {
  private static final Set<Encoding> ENCODINGS =
      EnumSet.of(
          Encoding.PLAIN,
          Encoding.PLAIN_DICTIONARY,
          Encoding.RLE_DICTIONARY,
          Encoding.RLE,
          Encoding.BIT_PACKED);

  private final SchemaElement element;
  private final boolean optional;
  private final DataType type;
  private final PageStream pages;

  /** They lend the arrays of the dictionary's page, and of the present one. */
  private final ScratchArrays chunkArrays = new ScratchArrays();

  private final ScratchArrays pageArrays = new ScratchArrays();

  /** Null if the chunk has none. */
  private final PageStream.Page dictionaryPage;

  /** Null until rows need them. The second has one more value, which stands for NULL. */
  private Values dictionary;

  private Values dictionaryWithNull;

  private int rowsLeft;

  /** Null for a column without NULLs. */
  private HybridDecoder levels;

  /** The values of the page: one of the two is null. A Bool is a code of 0 or 1. */
  private HybridDecoder codes;

  private PlainDecoder plain;

  /**
   * @param type in which the column is given. Without Nullable, NULL becomes its default
   */
  FlatColumn(Node node, DataType type, PageStream pages) throws IOException {
    this.element = node.leaf().orElseThrow().element();
    this.optional = node.optional();
    this.type = type;
    this.pages = pages;
    this.dictionaryPage = pages.dictionary(size -> lent(chunkArrays, size));
    if (dictionaryPage != null) {
      Encoding encoding = dictionaryPage.header().getDictionary_page_header().getEncoding();
      if (encoding != Encoding.PLAIN && encoding != Encoding.PLAIN_DICTIONARY) {
        throw Damage.broken(
            "column %s has a dictionary in the invalid encoding %s", node.name(), encoding);
      }
    }
  }

  /** Whether it can give a column in a type. */
  static boolean reads(Node node, DataType type, ColumnMetaData chunk) {
    if (node.leaf().isEmpty() || !ENCODINGS.containsAll(chunk.getEncodings())) {
      return false;
    }
    SchemaElement element = node.leaf().get().element();
    return element.getType() == Type.BOOLEAN || PlainDecoder.reads(element, type.withoutNullable());
  }

  private static byte[] lent(ScratchArrays lender, int size) {
    return lender.lendingTo(() -> ScratchArrays.bytes(size));
  }

  @Override
  public long skipPages(long maxRows) throws IOException {
    if (maxRows < rowsLeft) {
      return 0;
    }
    long skipped = rowsLeft;
    rowsLeft = 0;
    for (int count; (count = pages.nextCount()) > 0 && skipped + count <= maxRows; ) {
      pages.skip();
      skipped += count;
    }
    return skipped;
  }

  @Override
  public int available() throws IOException {
    if (rowsLeft == 0) {
      pageArrays.takeBack();
      PageStream.Page page = pages.next(size -> lent(pageArrays, size));
      if (page == null) {
        throw Damage.broken("column %s ends before its row group", element.getName());
      }
      beginValues(page, optional ? beginLevels(page) : page.from());
      rowsLeft = page.count();
    }
    return rowsLeft;
  }

  /** Returns the offset of the values. */
  private int beginLevels(PageStream.Page page) throws IOException {
    if (page.isOfVersion2()) {
      DataPageHeaderV2 header = page.header().getData_page_header_v2();
      int from = header.getRepetition_levels_byte_length();
      levels =
          new HybridDecoder(
              page.stored(), from, from + header.getDefinition_levels_byte_length(), 1);
      return page.from();
    }
    Encoding encoding = page.header().getData_page_header().getDefinition_level_encoding();
    long packedEnd = page.from() + (page.count() + 7L) / 8;
    if (encoding == Encoding.RLE) {
      levels = HybridDecoder.ofPrefixedBits(page.bytes(), page.from(), page.to());
    } else if (encoding == Encoding.BIT_PACKED && packedEnd <= page.to()) {
      for (int i = page.from(); i < packedEnd; i++) { // this old encoding has the highest bit first
        page.bytes()[i] = (byte) (Integer.reverse(page.bytes()[i]) >>> 24);
      }
      levels = HybridDecoder.ofBits(page.bytes(), page.from(), (int) packedEnd);
    } else {
      throw Damage.broken(
          "column %s has invalid definition levels in the encoding %s",
          element.getName(), encoding);
    }
    return levels.end();
  }

  private void beginValues(PageStream.Page page, int from) throws IOException {
    Encoding encoding =
        page.isOfVersion2()
            ? page.header().getData_page_header_v2().getEncoding()
            : page.header().getData_page_header().getEncoding();
    boolean bool = element.getType() == Type.BOOLEAN;
    boolean coded = encoding == Encoding.PLAIN_DICTIONARY || encoding == Encoding.RLE_DICTIONARY;
    byte[] bytes = page.bytes();
    codes = null;
    plain = null;
    if (bool && (encoding == Encoding.PLAIN || from == page.to())) {
      codes = HybridDecoder.ofBits(bytes, from, page.to());
    } else if (bool && encoding == Encoding.RLE) {
      codes = HybridDecoder.ofPrefixedBits(bytes, from, page.to());
    } else if (encoding == Encoding.PLAIN || from == page.to()) { // NULLs need no bytes
      plain = new PlainDecoder(element, type.withoutNullable(), bytes, from, page.to());
    } else if (coded && !bool && dictionaryPage != null) {
      codes = new HybridDecoder(bytes, from + 1, page.to(), bytes[from]);
    } else {
      throw Damage.broken(
          "column %s has a page in the encoding %s, which does not fit its type or lacks a dictionary",
          element.getName(), encoding);
    }
  }

  @Override
  public BatchColumn read(int rows, BatchMemory memory) {
    rowsLeft -= rows;
    return memory.lendingTo(
        () -> {
          boolean[] nulls = optional ? nulls(rows) : null;
          int present = nulls == null ? rows : rows - NullFlags.count(nulls, rows);
          return codes != null
              ? coded(rows, present, nulls, memory)
              : BatchColumn.of(plain(rows, present, nulls), type, rows, memory);
        });
  }

  /** Which of the next rows are NULL; null if none is. */
  private boolean[] nulls(int rows) {
    int all = levels.skipRepeated(rows);
    if (all > 0) {
      return null;
    }
    boolean[] nulls = new boolean[rows];
    if (all == 0) {
      Arrays.fill(nulls, true);
      return nulls;
    }
    int[] defined = ScratchArrays.ints(rows);
    levels.read(defined, rows);
    int every = 1;
    for (int row = 0; row < rows; row++) {
      nulls[row] = defined[row] == 0;
      every &= defined[row];
    }
    return every == 1 ? null : nulls;
  }

  private Values plain(int rows, int present, boolean[] nulls) {
    if (nulls == null) {
      return plain.read(rows, false);
    }
    int[] places = ScratchArrays.ints(rows);
    for (int i = 0; i < present; i++) {
      places[i] = i;
    }
    spread(places, present, nulls, present);
    return plain.read(present, true).pick(places, rows).withNulls(type.nullable() ? nulls : null);
  }

  private BatchColumn coded(int rows, int present, boolean[] nulls, BatchMemory memory) {
    int count = element.getType() == Type.BOOLEAN ? 2 : dictionaryPage.count();
    int repeated = nulls == null ? codes.skipRepeated(rows) : -1;
    RowCodes ofRows;
    if (repeated >= 0) {
      requireBelow(new int[] {repeated}, 1, count);
      ofRows = RowCodes.ofOneRun(repeated, rows);
    } else {
      int[] read = ScratchArrays.ints(rows);
      codes.read(read, present);
      requireBelow(read, present, count);
      if (nulls != null) {
        spread(read, present, nulls, count);
      }
      ofRows = RowCodes.of(read, rows);
    }
    return BatchColumn.of(new CodedValues(dictionary(nulls != null), ofRows), type, memory);
  }

  private void requireBelow(int[] read, int count, int limit) {
    int signs = 0;
    for (int i = 0; i < count; i++) {
      signs |= read[i] | (limit - 1 - read[i]);
    }
    if (signs < 0) {
      throw new IllegalArgumentException(
          "column " + element.getName() + " has a code beyond its " + limit + " values");
    }
  }

  /** Moves the first numbers to the rows that are not NULL. */
  private static void spread(int[] numbers, int present, boolean[] nulls, int forNull) {
    for (int row = nulls.length - 1, last = present - 1; row > last; row--) {
      int number = numbers[Math.max(0, last)];
      numbers[row] = nulls[row] ? forNull : number;
      last -= nulls[row] ? 0 : 1;
    }
  }

  private Values dictionary(boolean withNull) {
    if (withNull && dictionaryWithNull == null) {
      dictionaryWithNull = ScratchArrays.unlent(() -> decodeDictionary(true));
    } else if (!withNull && dictionary == null) {
      dictionary = ScratchArrays.unlent(() -> decodeDictionary(false));
    }
    return withNull ? dictionaryWithNull : dictionary;
  }

  private Values decodeDictionary(boolean withNull) {
    PageStream.Page page = dictionaryPage;
    Values values =
        element.getType() == Type.BOOLEAN
            ? NullFlags.column(Arrays.copyOf(new boolean[] {false, true}, withNull ? 3 : 2), false)
            : new PlainDecoder(
                    element, type.withoutNullable(), page.bytes(), page.from(), page.to())
                .read(page.count(), withNull);
    if (withNull && type.nullable()) {
      boolean[] nulls = new boolean[values.size()];
      nulls[nulls.length - 1] = true;
      values = values.withNulls(nulls);
    }
    return values instanceof Values.Strings strings ? strings.notLent() : values;
  }

  @Override
  public void close() {
    pageArrays.takeBack();
    chunkArrays.takeBack();
  }
}
