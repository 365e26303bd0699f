package io.coppice.rowformat.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.ValueText.Style;

/** The escaping rule and the delimiters of the format CustomSeparated. */
public record CustomLayout(Style style, FormatSettings settings) {

  /** Reads the settings. Fails by BAD_ARGUMENTS for a rule that is not served. */
  public static CustomLayout of(FormatSettings given) {
    String rule = given.text(FormatSetting.CUSTOM_ESCAPING);
    Style style =
        switch (rule) {
          case "Escaped" -> Style.TSV;
          case "Quoted" -> Style.QUOTED;
          case "CSV" -> Style.CSV;
          case "JSON" -> Style.JSON;
          case "Raw" -> Style.RAW;
          default ->
              throw EngineException.of(
                  ErrorCode.BAD_ARGUMENTS,
                  "format CustomSeparated has no escaping rule %s; there are Escaped, Quoted, CSV,"
                      + " JSON and Raw",
                  rule);
        };
    return new CustomLayout(style, given);
  }

  /** The bytes of a delimiter. */
  public byte[] delimiter(FormatSetting setting) {
    return ByteText.bytes(settings.text(setting));
  }
}
