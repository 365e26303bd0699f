/**
 * Users, roles, grants, row policies, settings profiles and quotas: where they are stored, and what
 * they allow. Start at {@link io.coppice.engine.access.AccessControl} and {@link
 * io.coppice.engine.access.Permissions}.
 *
 * <p>Internal package.
 */
package io.coppice.engine.access;
