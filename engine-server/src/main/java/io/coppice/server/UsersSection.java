package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.server.admission.Admission;
import io.coppice.server.http.User;
import java.util.Map;
import java.util.TreeMap;

/** Reads the configuration's {@code users} and {@code profiles}. Stateless. */
final class UsersSection {
  private static final String DEFAULT = "default";

  private UsersSection() {}

  /**
   * Checks the users of a configuration, and changes nothing yet.
   *
   * @return the step that replaces the server's configured users at once; it cannot fail
   * @throws EngineException for a wrong user, profile or setting
   */
  static Runnable prepare(Admission admission, ServerConfig config) {
    return admission.prepareUsers(read(config).values());
  }

  static Map<String, User> read(ServerConfig config) {
    Map<String, User> users = new TreeMap<>();
    for (String name : config.names("users")) {
      String key = "users/" + name + "/";
      String hash =
          config
              .text(key + "password_sha256_hex")
              .or(() -> config.text(key + "password").map(User::hash))
              .filter(hex -> hex.matches("\\p{XDigit}{64}"))
              .orElseThrow(
                  () ->
                      config.text(key + "password_sha256_hex").isPresent()
                          ? config.wrong(key + "password_sha256_hex", "64 hexadecimal digits")
                          : EngineException.of(
                              ErrorCode.INVALID_CONFIG_PARAMETER,
                              "user %s has neither password nor password_sha256_hex; for none write password: ''",
                              name));
      String profile = config.text(key + "profile").orElse(DEFAULT);
      if (!profile.equals(DEFAULT) && !config.names("profiles").contains(profile)) {
        throw config.wrong(key + "profile", "one of " + config.names("profiles"));
      }
      Map<String, String> settings = config.below("profiles/" + DEFAULT);
      settings.putAll(config.below("profiles/" + profile));
      users.put(name, new User(name, hash, false, settings));
    }
    return users.isEmpty()
        ? Map.of(
            DEFAULT, new User(DEFAULT, User.hash(""), true, config.below("profiles/" + DEFAULT)))
        : users;
  }
}
