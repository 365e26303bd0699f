package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * The settings of a query as they travel, in packets and in the headers of spool files.
 *
 * <pre>
 *   from revision 54429   (string name, varint flags, string value)*, empty string
 *   before                (string name, value in the binary form of its type)*, empty string
 * </pre>
 *
 * <p>Flag 1 marks a setting as important: a receiver that does not know it must fail, and skips the
 * others. The binary form cannot be skipped, so only settings of ClickHouse 18.16 are written in
 * it.
 *
 * @param values as text, in the order in which they are written
 * @param important names of those that the receiver may not skip
 * @param custom names of those with flag 2, whose values are {@link CustomValues}
 */
public record WireSettings(Map<String, String> values, Set<String> important, Set<String> custom) {
  /** No setting. */
  public static final WireSettings NONE = of(Map.of());

  static final int IMPORTANT = 1;
  private static final int CUSTOM = 2;
  private static final int MAX_SETTINGS = 4096;
  private static final int MAX_TEXT_BYTES = 1 << 24;

  public WireSettings {
    values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
    important = Set.copyOf(important);
    custom = Set.copyOf(custom);
  }

  /** Settings of which none is custom. */
  public WireSettings(Map<String, String> values, Set<String> important) {
    this(values, important, Set.of());
  }

  /** Settings that a receiver may skip if it does not know them. */
  public static WireSettings of(Map<String, String> values) {
    return new WireSettings(values, Set.of());
  }

  /**
   * Reads settings in the form of a revision.
   *
   * @throws EngineException UNKNOWN_SETTING for one in binary form whose type is not known
   */
  public static WireSettings read(WireReader in, int revision) throws IOException {
    Map<String, String> values = new LinkedHashMap<>();
    Set<String> important = new HashSet<>();
    Set<String> custom = new HashSet<>();
    int leftBytes = MAX_TEXT_BYTES;
    int count = 0;
    for (String name = in.name(); !name.isEmpty(); name = in.name()) {
      if (++count > MAX_SETTINGS) {
        throw EngineException.of(
            ErrorCode.TOO_LARGE_ARRAY_SIZE,
            "a received query or a spool file lists more than %d settings or parameters; send fewer",
            MAX_SETTINGS);
      }
      leftBytes = Math.max(0, leftBytes - name.length());
      String value;
      if (revision >= Revision.SETTINGS_AS_STRINGS) {
        long flags = in.varUInt();
        if ((flags & CUSTOM) != 0) {
          custom.add(name);
        }
        if ((flags & IMPORTANT) != 0) {
          important.add(name);
        }
        value = in.string("a setting's value", leftBytes);
      } else {
        value = BinarySettings.read(name, in);
      }
      leftBytes -= value.length();
      if (leftBytes <= 0) {
        throw EngineException.of(
            ErrorCode.TOO_LARGE_STRING_SIZE,
            "a received query or a spool file lists more than %d bytes of settings or parameters; send fewer or shorter values",
            MAX_TEXT_BYTES);
      }
      values.put(name, value);
    }
    return new WireSettings(values, important, custom);
  }

  /**
   * Writes them in the form of a revision.
   *
   * @throws EngineException UNKNOWN_SETTING for an important one that the binary form cannot carry
   */
  public void write(ByteWriter out, int revision) {
    values.forEach(
        (name, value) -> {
          if (revision >= Revision.SETTINGS_AS_STRINGS) {
            out.string(name)
                .varUInt(
                    (important.contains(name) ? IMPORTANT : 0)
                        | (custom.contains(name) ? CUSTOM : 0))
                .string(ByteText.bytes(value));
          } else if (!BinarySettings.write(name, value, out) && important.contains(name)) {
            throw EngineException.of(
                ErrorCode.UNKNOWN_SETTING,
                "setting %s = %s cannot be sent to a server of protocol revision %d; leave the"
                    + " setting out, or upgrade that server",
                name,
                value,
                revision);
          }
        });
    out.string("");
  }
}
