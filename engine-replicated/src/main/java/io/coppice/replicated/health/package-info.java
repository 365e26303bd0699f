/**
 * The life of a replica: joining and leaving ({@link io.coppice.replicated.health.Membership}),
 * becoming active ({@link io.coppice.replicated.health.Activation}), and deleting what is old.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.health;
