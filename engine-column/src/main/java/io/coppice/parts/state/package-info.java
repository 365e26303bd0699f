/**
 * States of aggregate functions as bytes: where the state of a function ends. Start with {@link
 * io.coppice.parts.state.StateLayout}; what the bytes mean is the matter of {@code
 * io.coppice.parts.aggregate}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.state;
