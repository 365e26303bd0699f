package io.coppice.replicated.plan;

import java.time.Duration;

/**
 * Whom a statement waits for: {@code alter_sync} and {@code mutations_sync}.
 *
 * @param limit how long it waits while nothing runs here: {@code
 *     replication_wait_for_inactive_replica_timeout}
 */
public record Awaited(Who who, Duration limit) {
  /** This replica, for two minutes. */
  public static final Awaited DEFAULT = new Awaited(Who.SELF, Duration.ofSeconds(120));

  /** In the order of the settings' values. */
  public enum Who {
    NOBODY,
    SELF,
    ALL,
    ACTIVE
  }
}
