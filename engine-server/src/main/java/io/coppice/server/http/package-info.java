/**
 * ClickHouse's HTTP interface: {@link io.coppice.server.http.HttpInterface} admits a request, and
 * {@code QueryCall} carries its statement out, on the request's thread. Bodies stream both ways.
 *
 * <p>Internal package.
 */
package io.coppice.server.http;
