/**
 * The names of ClickHouse's functions, supported or not: {@link
 * io.coppice.parts.function.FunctionCatalog}. What is known about a supported one: {@link
 * io.coppice.parts.function.FunctionDeclaration}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.function;
