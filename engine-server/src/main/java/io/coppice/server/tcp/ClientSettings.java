package io.coppice.server.tcp;

import io.coppice.language.setting.FormatKeys;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Revision;
import java.util.LinkedHashMap;
import java.util.Map;

/** Which settings of a Query packet apply to its statement. Stateless. */
final class ClientSettings {
  private ClientSettings() {}

  /**
   * All but those that are unknown and not marked as important: a client may be newer or older than
   * the server.
   */
  static Map<String, String> accepted(QueryPacket packet) {
    Map<String, String> accepted = new LinkedHashMap<>(packet.settings().values());
    accepted
        .keySet()
        .removeIf(
            name ->
                !SettingsRegistry.ofQueries().containsKey(name)
                    && !packet.settings().important().contains(name));
    if (packet.client().kind() == ClientInfo.Kind.SECONDARY) {
      // ClickHouse changes it by itself for subqueries; it concerns the sender's INSERT.
      accepted.remove("use_structure_from_insertion_table_in_table_functions");
    }
    return accepted;
  }

  /** Whether the client computes the defaults of fields that its rows omit. */
  static boolean wantsDefaults(QueryPacket packet, int revision) {
    return revision >= Revision.SETTINGS_AS_STRINGS
        || "1".equals(packet.settings().values().get("insert_sample_with_metadata"))
        || "1"
            .equals(
                packet
                    .settings()
                    .values()
                    .get(FormatKeys.INPUT_FORMAT_DEFAULTS_FOR_OMITTED_FIELDS.name()));
  }
}
