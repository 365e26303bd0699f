/**
 * What writes entries into the log, inserts apart: merges ({@link
 * io.coppice.replicated.plan.MergePlanner}), ALTERs and mutations, commands about partitions. Each
 * reads, decides, and commits on condition that what it read still holds.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.plan;
