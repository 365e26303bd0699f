/**
 * The transfer of a part from one replica to another. The receiver owns its temporary directory
 * until it returns; a stream holds the sender's lease until it is closed. Start with {@link
 * io.coppice.replicated.exchange.PartTransport}.
 *
 * <p>Public API.
 */
package io.coppice.replicated.exchange;
