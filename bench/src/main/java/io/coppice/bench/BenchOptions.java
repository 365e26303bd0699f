package io.coppice.bench;

import io.coppice.base.check.Check;
import java.util.HashMap;
import java.util.Map;

/** Reads the options of a benchmark that each have a name and a value. Stateless. */
public final class BenchOptions {
  private BenchOptions() {}

  /** The defaults, with the values that the arguments give instead. */
  public static Map<String, String> of(String[] arguments, Map<String, String> defaults) {
    Map<String, String> options = new HashMap<>(defaults);
    for (int i = 0; i < arguments.length; i += 2) {
      Check.argument(
          options.containsKey(arguments[i]) && i + 1 < arguments.length,
          "unknown option %s",
          arguments[i]);
      options.put(arguments[i], arguments[i + 1]);
    }
    return options;
  }
}
