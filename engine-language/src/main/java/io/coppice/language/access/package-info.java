/**
 * The parts of statements about users, roles, row policies, settings profiles and quotas. Start at
 * {@link io.coppice.language.access.Clause} and {@link io.coppice.language.access.Privilege}.
 *
 * <p>Internal package.
 */
package io.coppice.language.access;
