package io.coppice.engine.access;

import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Who a session belongs to. It holds no rights: each statement looks them up.
 *
 * @param roles those that SET ROLE has chosen; empty for the default ones
 * @param quotaKey what the client has sent for a quota that is keyed by it, or nothing
 */
public record Login(UUID user, Optional<Set<UUID>> roles, String address, String quotaKey) {
  public Login {
    roles = roles.map(Set::copyOf);
  }

  public Login withRoles(Optional<Set<UUID>> others) {
    return new Login(user, others, address, quotaKey);
  }

  public Login withQuotaKey(String key) {
    return new Login(user, roles, address, key);
  }
}
