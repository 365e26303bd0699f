/**
 * Agreement through ZooKeeper or Keeper, as protocols see it: {@link
 * io.coppice.coordination.Coordinator} is one session, in which a call is one round trip and ends
 * in an answer, a refusal or silence. Any thread may call it.
 *
 * <p>Public API.
 */
package io.coppice.coordination;
