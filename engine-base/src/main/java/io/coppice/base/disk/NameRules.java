package io.coppice.base.disk;

import java.util.Collection;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Which file names a disk accepts, and which it takes for the same. Later rules are stricter. */
public enum NameRules {
  /** Any name, with case told apart, as on Linux. */
  CASE_SENSITIVE,
  /** Any name, with case ignored, as on macOS by default. */
  CASE_INSENSITIVE,
  /** Case is ignored. Names of devices, some characters, and a last dot or space are refused. */
  WINDOWS;

  private static final Pattern DEVICE =
      Pattern.compile("(?is)(con|prn|aux|nul|conin\\$|conout\\$|(com|lpt)[0-9¹²³]) *(\\..*)?");

  /** Whether names that differ only in case stand for one file. */
  public boolean ignoresCase() {
    return this != CASE_SENSITIVE;
  }

  /** A text that is equal for all names of the same file. */
  public String key(String name) {
    return ignoresCase() ? name.toUpperCase(Locale.ROOT) : name;
  }

  /** Why no file can have a path, whose names are separated by {@code /}; empty if one can. */
  public Optional<String> objection(String path) {
    if (this != WINDOWS) {
      return Optional.empty();
    }
    for (String name : DiskPath.names(path)) {
      if (name.chars().anyMatch(c -> c < ' ' || "<>:\"\\|?*".indexOf(c) >= 0)) {
        return Optional.of("Windows allows no control character and none of <>:\"\\|?* in a name");
      }
      if (name.endsWith(".") || name.endsWith(" ")) {
        return Optional.of("Windows allows no name that ends with a dot or a space");
      }
      if (DEVICE.matcher(name).matches()) {
        return Optional.of("Windows reserves the name '" + name + "' for a device");
      }
    }
    return Optional.empty();
  }

  /** Why a disk cannot hold files with all these paths at once; empty if it can. */
  public Optional<String> objection(Collection<String> paths) {
    if (!ignoresCase()) {
      return Optional.empty();
    }
    Map<String, String> seen = new HashMap<>();
    for (String path : paths) {
      Optional<String> objection = objection(path);
      if (objection.isPresent()) {
        return objection;
      }
      String twin = seen.put(key(path), path);
      if (twin != null && !twin.equals(path)) {
        return Optional.of(
            "'%s' and '%s' differ only in case, which this file system ignores"
                .formatted(twin, path));
      }
    }
    return Optional.empty();
  }
}
