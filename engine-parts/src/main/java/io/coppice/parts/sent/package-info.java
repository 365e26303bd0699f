/**
 * What a client has sent before any default was filled in, and the identity that follows from it.
 * Start with {@link io.coppice.parts.sent.InsertIdentity}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.sent;
