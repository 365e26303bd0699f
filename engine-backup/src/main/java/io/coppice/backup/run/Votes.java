package io.coppice.backup.run;

import io.coppice.base.hash.CityHash;
import io.coppice.language.text.ByteText;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A map as a vote: a line for each key, with the key's hash, a space and the value. Stateless. */
final class Votes {
  private Votes() {}

  /** A short name for a text, which can be a znode's. */
  static String hash(String text) {
    return CityHash.cityHash128(ByteText.bytes(text)).numberHex();
  }

  static String text(Map<String, String> values) {
    return values.entrySet().stream()
        .map(entry -> hash(entry.getKey()) + " " + entry.getValue())
        .collect(Collectors.joining("\n"));
  }

  /** Finds the values of a vote by their keys. */
  static Function<String, Optional<String>> parse(String vote) {
    Map<String, String> values = new HashMap<>();
    vote.lines().map(line -> line.split(" ", 2)).forEach(pair -> values.put(pair[0], pair[1]));
    return key -> Optional.ofNullable(values.get(hash(key)));
  }
}
