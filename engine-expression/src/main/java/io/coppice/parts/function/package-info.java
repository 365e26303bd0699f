/**
 * The names of ClickHouse's functions, supported or not: {@link
 * io.coppice.parts.function.FunctionCatalog}.
 */
package io.coppice.parts.function;
