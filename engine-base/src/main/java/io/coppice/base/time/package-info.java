/**
 * The clock that Coppice reads. {@link io.coppice.base.time.TimeSource} is the machine's clock or a
 * test's. The only package that asks the JDK what time it is. Any thread may call it.
 *
 * <p>Public API.
 */
package io.coppice.base.time;
