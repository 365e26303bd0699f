/**
 * The ground that all of the protocol stands on. {@link io.coppice.replicated.replica.Replica} is
 * what lasts, {@link io.coppice.replicated.replica.Tenure} one stretch of being active, {@link
 * io.coppice.replicated.replica.TablePaths} says what each znode is for. Any thread may call it;
 * methods that ask the coordinator wait, and are called without locks.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.replica;
