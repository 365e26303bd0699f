package io.coppice.query.file;

import io.coppice.language.text.ByteText;
import io.coppice.parts.text.DataFormat;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;

/** The formats that give one row about a file in place of its rows. */
enum FileSummary {
  ONE,
  PARQUET_METADATA;

  /** The format in which they give that row. */
  static final DataFormat ROW_FORMAT = DataFormat.JSON_COMPACT_EACH_ROW_WITH_NAMES_AND_TYPES;

  static Optional<FileSummary> named(String format) {
    return Stream.of(values())
        .filter(one -> one.name().replace("_", "").equalsIgnoreCase(format))
        .findAny();
  }

  /** The format in which the file is opened, so that it passes the checks of any read. */
  DataFormat openedAs() {
    return this == ONE ? DataFormat.LINE_AS_STRING : DataFormat.PARQUET;
  }

  byte[] row(OpenFile file) throws IOException {
    return this == ONE
        ? ByteText.bytes("[\"dummy\"]\n[\"UInt8\"]\n[0]\n")
        : file.columnar.metadata();
  }
}
