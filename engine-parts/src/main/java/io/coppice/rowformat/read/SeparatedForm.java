package io.coppice.rowformat.read;

import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.parse.RecordInput;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/**
 * How a file of CSV or TSV is written, as its reader detects it.
 *
 * @param quotedTabs whether it is a TSV with a spreadsheet's quotes
 * @param quotedNumbers whether it has numbers, and quotes around every field
 * @param firstLine the fields of its header or first row
 * @param header whether that line looks like names
 */
public record SeparatedForm(
    char separator,
    String lineEnd,
    boolean quotedTabs,
    boolean quotedNumbers,
    boolean decimalCommas,
    List<String> firstLine,
    boolean header) {
  /** The form of a decoded text, of which the start is consumed. */
  public static SeparatedForm of(
      InputStream text, String name, DataFormat format, FormatSettings settings)
      throws IOException {
    RecordInput input = new RecordInput(text, 1 << 17);
    SeparatedLayout.Opened opened =
        SeparatedLayout.open(input, name, format, settings, Optional.empty());
    List<List<SeparatedFields.Text>> lines =
        opened.sample().stream().filter(line -> !line.isEmpty()).toList();
    SeparatedFields fields = opened.fields();
    while (fields.afterBlankLine(0) >= 0) {
      input.consume(fields.afterBlankLine(0));
    }
    List<SeparatedFields.Text> first = input.available(0) ? fields.line() : List.of();
    boolean crlf =
        !opened.plain() && !first.isEmpty() && fields.next > 1 && input.at(fields.next - 2) == '\r';
    boolean header =
        format.names()
            || SeparatedLayout.namesAbove(first, lines.stream().skip(1).toList(), settings);
    LocalNumbers numbers = TextStructure.numbers(format, settings, opened, first.size(), header);
    return new SeparatedForm(
        opened.separator(),
        fields.newline == '\r' ? "\r" : crlf ? "\r\n" : "\n",
        fields.quotedTabs,
        opened.allQuoted()
            && lines.stream()
                .skip(header ? 1 : 0)
                .flatMap(List::stream)
                .anyMatch(field -> LocalNumbers.number(field.text())),
        numbers == LocalNumbers.COMMA || numbers == LocalNumbers.DETECTED_COMMA,
        first.stream().map(SeparatedFields.Text::text).toList(),
        header);
  }
}
