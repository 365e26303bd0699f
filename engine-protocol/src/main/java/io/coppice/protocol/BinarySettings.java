package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.SettingType;
import io.coppice.language.text.ByteText;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The values of settings before revision 54429: a varint for whole numbers, flags and times, a
 * zigzag varint for signed numbers, a string for everything else.
 *
 * <p>{@code settings-18.16.tsv} lists each setting of ClickHouse 18.16 with its form. The form of a
 * later setting follows from its type in the {@link SettingsRegistry}.
 */
final class BinarySettings {
  private enum Form {
    UNSIGNED,
    SIGNED,
    TEXT
  }

  private static final Map<String, Form> CLASSIC = load();

  private BinarySettings() {}

  static String read(String name, WireReader in) throws IOException {
    return switch (CLASSIC.containsKey(name) ? CLASSIC.get(name) : registered(name)) {
      case UNSIGNED -> Long.toUnsignedString(in.varUInt());
      case SIGNED -> {
        long zigzag = in.varUInt();
        yield Long.toString((zigzag >>> 1) ^ -(zigzag & 1));
      }
      case TEXT -> in.name();
    };
  }

  /** Writes name and value; false, with nothing written, if 18.16 has no such setting or value. */
  static boolean write(String name, String value, ByteWriter out) {
    Form form = CLASSIC.get(name);
    if (form == null) {
      return false;
    }
    if (form == Form.TEXT) {
      out.string(name).string(ByteText.bytes(value));
      return true;
    }
    String digits = SettingType.flag(value).map(on -> on ? "1" : "0").orElse(value);
    if (!digits.matches((form == Form.SIGNED ? "-?" : "") + "[0-9]{1,18}(\\.[0-9]*)?")) {
      return false;
    }
    // Rounded up, because a time limit of 0 means no limit.
    long number = new BigDecimal(digits).setScale(0, RoundingMode.UP).longValue();
    out.string(name).varUInt(form == Form.SIGNED ? (number << 1) ^ (number >> 63) : number);
    return true;
  }

  private static Form registered(String name) {
    RegisteredSetting known = SettingsRegistry.ofQueries().get(name);
    if (known == null) {
      throw EngineException.of(ErrorCode.UNKNOWN_SETTING, "there is no setting %s", name);
    }
    return switch (known.type()) {
      case "Bool", "UInt64", "NonZeroUInt64", "MaxThreads", "Seconds", "Milliseconds" ->
          Form.UNSIGNED;
      case "Int64" -> Form.SIGNED;
      default -> Form.TEXT;
    };
  }

  private static Map<String, Form> load() {
    try (InputStream in = BinarySettings.class.getResourceAsStream("settings-18.16.tsv")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .map(line -> line.split("\t", -1))
          .collect(
              Collectors.toUnmodifiableMap(cells -> cells[0], cells -> Form.valueOf(cells[1])));
    } catch (IOException e) {
      throw new UncheckedIOException("can't read settings-18.16.tsv inside the library", e);
    }
  }
}
