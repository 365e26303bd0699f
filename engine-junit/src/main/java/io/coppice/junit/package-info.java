/**
 * ClickHouse in a test: {@link io.coppice.junit.CoppiceExtension} starts a server or a cluster in
 * the JVM of a JUnit 5 test.
 *
 * <p>Public API.
 */
package io.coppice.junit;
