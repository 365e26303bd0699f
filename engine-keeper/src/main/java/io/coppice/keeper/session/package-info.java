/**
 * ZooKeeper's client protocol on top of a replica, without sockets: {@link
 * io.coppice.keeper.session.Clients} keeps the connections and watches of one member. Writes go
 * through the log, and reads are answered from the committed tree in each client's order.
 *
 * <p>Internal package.
 */
package io.coppice.keeper.session;
