/**
 * What {@code windowFunnel} and the sequence functions find in sorted events. Start with {@link
 * io.coppice.parts.aggregate.event.EventMeasure}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.aggregate.event;
