/**
 * The marks of idempotent producers: {@link io.coppice.replicated.producer.Mark}, and its znodes in
 * {@link io.coppice.replicated.producer.ProducerZnodes}.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.producer;
