/**
 * {@link io.coppice.base.net.PortClaims} finds loopback ports for servers on one machine.
 *
 * <p>Internal package.
 */
package io.coppice.base.net;
