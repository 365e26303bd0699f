package io.coppice.engine.scan;

/**
 * A column by which rows are ordered. Strings are ordered by their bytes, and enums by their
 * numbers. In ascending order NaN follows all numbers and NULL comes last; descending order is the
 * reverse.
 */
public record SortColumn(String name, boolean descending) {}
