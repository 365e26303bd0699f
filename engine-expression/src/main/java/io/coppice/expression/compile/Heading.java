package io.coppice.expression.compile;

/** The headings of the reference, in its order. */
enum Heading {
  ARITHMETIC("Arithmetic"),
  ROUNDING("Rounding"),
  MATHEMATICS("Mathematics"),
  COMPARISON("Comparison"),
  CONDITIONS("Conditions and NULL"),
  CONVERSION("Conversion"),
  TIMES("Dates and times"),
  STRINGS("Strings"),
  PATTERNS("Patterns and searching"),
  COLLECTIONS("Arrays, maps and tuples"),
  VECTORS("Vectors"),
  HIGHER_ORDER("Higher-order functions"),
  JSON("JSON"),
  DYNAMIC("Variant, Dynamic and the type JSON"),
  URLS("URLs"),
  ADDRESSES("IP addresses"),
  IDENTIFIERS("UUIDs and other identifiers"),
  BITMAPS("Bitmaps"),
  GEOMETRY("Geometry"),
  HASHES("Hashes"),
  CONTEXT("Clock, random values and host"),
  SESSIONS("Sessions and queries"),
  DICTIONARIES("Dictionaries"),
  OTHER("Other functions"),
  WINDOWS("Window functions");

  private final String title;

  Heading(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }
}
