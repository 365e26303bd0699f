package io.coppice.query.exec;

import io.coppice.language.type.DataType;

/** A column that an operator produces. Its name need not be unique. */
public record OutputColumn(String name, DataType type) {}
