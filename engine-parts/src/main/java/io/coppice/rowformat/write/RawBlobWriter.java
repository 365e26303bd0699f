package io.coppice.rowformat.write;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.ValueText;
import io.coppice.parts.text.ValueText.Style;
import java.io.OutputStream;
import java.util.List;
import org.apache.arrow.vector.types.pojo.Schema;

/** Writes the bytes of one column of strings, with nothing between the rows. NULL has no bytes. */
public final class RawBlobWriter extends RowTextWriter {
  private final ValueText text;

  public RawBlobWriter(OutputStream out, Schema schema, Options options) {
    super(out);
    List<DataType> types = schema.getFields().stream().map(ArrowMapping::typeOf).toList();
    if (types.size() != 1 || types.get(0).bare() != PlainType.STRING) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "RawBLOB needs one column of the type String; select exactly one such column, or use another format");
    }
    this.text = ValueText.of(types.get(0), Style.PLAIN, options.zone());
  }

  @Override
  void row(PrintedColumns columns, int row) {
    if (!columns.isNull(0, row)) {
      columns.append(0, text, row, buffer);
    }
  }
}
