package io.coppice.parts.sent;

import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.SipHash;
import io.coppice.language.type.DataType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The identity of rows that have no token: the values that the client has sent, with the names and
 * types of their columns. No default counts, so a retry has the identity of its first attempt.
 *
 * @param values the hash of the values and of the number of rows
 * @param names of the columns for which a row has a value
 */
public record InsertIdentity(Hash128 values, List<String> names, List<DataType> types) {
  private static final String VERSION = "identity-1";

  /** The hash from which deduplication ids are made. */
  public Hash128 hash() {
    StringBuilder text = new StringBuilder(VERSION);
    for (int i = 0; i < names.size(); i++) {
      text.append('\0').append(names.get(i)).append('\0').append(text(types.get(i)));
    }
    return salted(values, text.toString());
  }

  /** The identity that the rows had when columns had other names. */
  public InsertIdentity renamed(Map<String, String> earlier) {
    return new InsertIdentity(
        values, names.stream().map(name -> earlier.getOrDefault(name, name)).toList(), types);
  }

  /** Another hash for each text. */
  public static Hash128 salted(Hash128 hash, String salt) {
    return SipHash.hash128((hash.numberHex() + ":" + salt).getBytes(StandardCharsets.UTF_8));
  }

  /** A new element of an Enum changes no value, so its elements are left out. */
  private static String text(DataType type) {
    if (!type.contains(DataType::isEnum)) {
      return type.text();
    }
    return type.children().isEmpty()
        ? "Enum" + type.widthBytes()
        : type.children().stream()
            .map(InsertIdentity::text)
            .collect(Collectors.joining(",", type.structure() + "(", ")"));
  }
}
