package io.coppice.simulation.model;

/** A group of actions. A seed takes a few groups, so that each pair of them meets often. */
enum Feature {
  /** Inserts and background work, which every script has. */
  BASIC,
  MUTATIONS,
  /** UPDATE, DELETE FROM and upserts. A plain table writes patch parts for them. */
  PATCHES,
  COLUMNS,
  DEFAULTS,
  TTL,
  /** Skip indexes and projections. */
  INDEXES,
  MERGES,
  RETRIES,
  PRODUCERS,
  ASYNC_INSERTS,
  JAVA_INSERTS,
  VIEWS,
  TRANSACTIONS,
  DROPS,
  DETACH,
  COPIES,
  FREEZE,
  BACKUPS,
  /** Statements about whole tables, and ALTERs that change no row. */
  CATALOG,
  CRASHES,
  /** Stopped, offline and slow replicas. */
  LAG
}
