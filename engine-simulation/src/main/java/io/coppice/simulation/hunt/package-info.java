/**
 * Stories drawn from seeds: {@link io.coppice.simulation.hunt.Hunt} runs them. A {@code Plot} says
 * what may happen, {@code Clients} and {@code Mishaps} make it happen, and the {@code Ledger} knows
 * what the tables may hold afterwards. One thread at a time may call it.
 *
 * <p>Internal package.
 */
package io.coppice.simulation.hunt;
