package io.coppice.parquet;

import io.coppice.base.bytes.Heap;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.parquet.bytes.BytesInput;
import org.apache.parquet.column.Encoding;
import org.apache.parquet.column.page.DataPage;
import org.apache.parquet.column.page.DataPageV1;
import org.apache.parquet.column.page.DataPageV2;
import org.apache.parquet.column.page.DictionaryPage;
import org.apache.parquet.column.page.PageReader;
import org.apache.parquet.column.statistics.Statistics;
import org.apache.parquet.format.DataPageHeader;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.schema.PrimitiveType;

/** The pages of a column in a row group, for parquet-java's reader. Confined to one thread. */
final class ChunkPages implements PageReader {
  private final PageStream pages;
  private final PrimitiveType type;

  ChunkPages(PageStream pages, PrimitiveType type) {
    this.pages = pages;
    this.type = type;
  }

  @Override
  public long getTotalValueCount() {
    return pages.valueCount();
  }

  private static BytesInput bytes(PageStream.Page page) {
    return BytesInput.from(page.bytes(), page.from(), page.to() - page.from());
  }

  private static Encoding encoding(org.apache.parquet.format.Encoding stated) {
    return Encoding.valueOf(stated.name());
  }

  @Override
  public DictionaryPage readDictionaryPage() {
    try {
      PageStream.Page page = pages.dictionary(Heap::bytes);
      return page == null
          ? null
          : new DictionaryPage(
              bytes(page),
              page.count(),
              encoding(page.header().getDictionary_page_header().getEncoding()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public DataPage readPage() {
    try {
      PageStream.Page page = pages.next(Heap::bytes);
      return page == null ? null : page.isOfVersion2() ? second(page) : first(page);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private DataPage first(PageStream.Page page) {
    DataPageHeader own = page.header().getData_page_header();
    return new DataPageV1(
        bytes(page),
        page.count(),
        page.header().getUncompressed_page_size(),
        Statistics.noopStats(type),
        encoding(own.getRepetition_level_encoding()),
        encoding(own.getDefinition_level_encoding()),
        encoding(own.getEncoding()));
  }

  private DataPage second(PageStream.Page page) {
    DataPageHeaderV2 own = page.header().getData_page_header_v2();
    int repetition = own.getRepetition_levels_byte_length();
    return DataPageV2.uncompressed(
        own.getNum_rows(),
        own.getNum_nulls(),
        page.count(),
        BytesInput.from(page.stored(), 0, repetition),
        BytesInput.from(page.stored(), repetition, own.getDefinition_levels_byte_length()),
        encoding(own.getEncoding()),
        bytes(page),
        Statistics.noopStats(type));
  }
}
