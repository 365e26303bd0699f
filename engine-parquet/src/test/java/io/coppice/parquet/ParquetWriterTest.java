package io.coppice.parquet;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.Util;
import org.junit.jupiter.api.Test;

/** What settings change in the footer of a file. */
class ParquetWriterTest {
  private static FileMetaData footer(FormatSettings settings) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Schema schema = new Schema(List.of(ArrowMapping.field("s", PlainType.STRING)));
    try (RootAllocator allocator = new RootAllocator();
        VectorSchemaRoot rows = VectorSchemaRoot.create(schema, allocator);
        ParquetWriter writer = ParquetWriter.open(out, schema, settings)) {
      for (int row = 0; row < 20_000; row++) {
        ((VarCharVector) rows.getVector(0))
            .setSafe(row, ("row " + row).getBytes(StandardCharsets.UTF_8));
      }
      rows.setRowCount(20_000);
      writer.write(rows);
    }
    byte[] bytes = out.toByteArray();
    int size = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(bytes.length - 8);
    return Util.readFileMetaData(new ByteArrayInputStream(bytes, bytes.length - 8 - size, size));
  }

  @Test
  void stringsCanBeBytesAndRowGroupsSmall() throws IOException {
    FileMetaData usual = footer(FormatSettings.DEFAULT);
    assertThat(usual.getSchema().get(1).isSetLogicalType()).isTrue();
    assertThat(usual.getRow_groups()).hasSize(1);
    FileMetaData other =
        footer(
            FormatSettings.DEFAULT
                .with(FormatSetting.PARQUET_STRING_AS_STRING, "0")
                .with(FormatSetting.PARQUET_ROW_GROUP_BYTES, "50000"));
    assertThat(other.getSchema().get(1).isSetLogicalType()).isFalse();
    assertThat(other.getRow_groups()).hasSizeBetween(3, 8);
    assertThat(other.getNum_rows()).isEqualTo(20_000);
  }
}
