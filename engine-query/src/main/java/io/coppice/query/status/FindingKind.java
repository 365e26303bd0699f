package io.coppice.query.status;

import java.util.Locale;

/**
 * The kinds of findings about one server. Each has a series of the metric {@code coppice_findings},
 * and needs a row in {@code docs/operations/monitoring.md} and steps in {@code troubleshooting.md}.
 */
public enum FindingKind {
  BROKEN_ENGINE("reasons to open the engine again"),
  DISKS("disks"),
  FAILING_STORES("S3 disks whose store fails"),
  LOST_OBJECTS("tables that have lost objects"),
  STUCK_DATABASES("stuck database replicas"),
  MISSED_STATEMENTS("logs that this server has not caught up with"),
  STALE_ACCESS("stores of users that cannot be read"),
  SET_ASIDE_TABLES("tables that were set aside"),
  UNAVAILABLE_TABLES("tables that are not available"),
  UNSUPPORTED_TABLES("tables that are not supported"),
  REFUSED_INSERTS("tables that refuse inserts"),
  TOO_MANY_PARTS("tables with too many parts"),
  LOST_PARTS("tables that have lost parts"),
  SET_ASIDE_PARTS("tables with parts that were set aside"),
  LOST_ASYNC_INSERTS("tables that have lost asynchronous inserts"),
  UNKNOWN_PRODUCERS("tables with unknown positions of producers"),
  FAILING_MUTATIONS("failing mutations"),
  FAILING_REFRESHES("views whose refresh fails"),
  READ_ONLY_TABLES("read-only tables"),
  DELAYED_REPLICAS("replicas that are behind"),
  LEAVING_REPLICAS("dropped tables whose replicas are kept"),
  INACTIVE_REPLICAS("inactive replicas"),
  BROKEN_SPOOLS("spools with broken files"),
  STOPPED_SPOOLS("stopped spools"),
  FAILING_SPOOLS("spools that cannot send"),
  SLOW_SPOOLS("slow spools"),
  INCOMPLETE_BACKUPS("incomplete backups"),
  FAILED_BACKUPS("failed backups"),
  UNFINISHED_RESTORES("unfinished restores"),
  CONFIGURATION("problems with the configuration"),
  IDLE_TRANSACTIONS("idle transactions");

  private final String plural;

  FindingKind(String plural) {
    this.plural = plural;
  }

  /** Its name in the field {@code kind} of a finding, and in the metric's label. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The words that follow "There are 2 more". */
  String plural() {
    return plural;
  }
}
