/**
 * The names of ClickHouse's functions, supported or not: {@link
 * io.coppice.parts.function.FunctionCatalog}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.function;
