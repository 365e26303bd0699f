/**
 * The interface through which replicas use ZooKeeper or a keeper. {@link
 * io.coppice.coordination.Coordinator} is one session. Each call is one round trip, and ends with
 * an answer, a refusal or no reply. Any thread may call it.
 *
 * <p>Public API.
 */
package io.coppice.coordination;
