package io.coppice.expression.compile;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.compare.ComparisonFunctions;
import io.coppice.expression.function.array.ArrayFormulas;
import io.coppice.expression.function.array.ArrayFunctions;
import io.coppice.expression.function.array.ArrayMoves;
import io.coppice.expression.function.array.ArrayReshaping;
import io.coppice.expression.function.array.ArraySets;
import io.coppice.expression.function.array.BitmapFunctions;
import io.coppice.expression.function.array.CollectionFunctions;
import io.coppice.expression.function.array.CumulativeArrays;
import io.coppice.expression.function.array.LambdaFunctions;
import io.coppice.expression.function.array.LambdaRewrites;
import io.coppice.expression.function.array.MapArithmetic;
import io.coppice.expression.function.array.TransformFunctions;
import io.coppice.expression.function.array.TupleFunctions;
import io.coppice.expression.function.array.VectorFunctions;
import io.coppice.expression.function.cast.AccurateCasts;
import io.coppice.expression.function.cast.ConversionFunctions;
import io.coppice.expression.function.cast.Reinterpretations;
import io.coppice.expression.function.context.BlockFunctions;
import io.coppice.expression.function.context.ContextFunctions;
import io.coppice.expression.function.context.EffectFunctions;
import io.coppice.expression.function.context.PlannerFunctions;
import io.coppice.expression.function.context.RandomFunctions;
import io.coppice.expression.function.context.StateFunctions;
import io.coppice.expression.function.hash.CipherFunctions;
import io.coppice.expression.function.hash.DigestFunctions;
import io.coppice.expression.function.hash.HashFunctions;
import io.coppice.expression.function.json.DocumentFunctions;
import io.coppice.expression.function.json.JsonFunctions;
import io.coppice.expression.function.json.JsonMerge;
import io.coppice.expression.function.json.JsonPaths;
import io.coppice.expression.function.json.SimpleJsonFunctions;
import io.coppice.expression.function.json.SubcolumnFunctions;
import io.coppice.expression.function.json.VariantFunctions;
import io.coppice.expression.function.logic.ConditionalFunctions;
import io.coppice.expression.function.logic.LogicFunctions;
import io.coppice.expression.function.lookup.LookupFunctions;
import io.coppice.expression.function.number.ArithmeticFunctions;
import io.coppice.expression.function.number.BitFunctions;
import io.coppice.expression.function.number.GeoFunctions;
import io.coppice.expression.function.number.MathFunctions;
import io.coppice.expression.function.number.NumberFunctions;
import io.coppice.expression.function.number.RoundingFunctions;
import io.coppice.expression.function.number.WellKnownText;
import io.coppice.expression.function.text.ConcatFunctions;
import io.coppice.expression.function.text.EncodingFunctions;
import io.coppice.expression.function.text.ErrorNames;
import io.coppice.expression.function.text.KeyValuePairs;
import io.coppice.expression.function.text.NeedleFunctions;
import io.coppice.expression.function.text.PatternFunctions;
import io.coppice.expression.function.text.PrintfFormat;
import io.coppice.expression.function.text.QueryTexts;
import io.coppice.expression.function.text.RadixFunctions;
import io.coppice.expression.function.text.ReadableFunctions;
import io.coppice.expression.function.text.ReadableParsers;
import io.coppice.expression.function.text.SearchFunctions;
import io.coppice.expression.function.text.SplitFunctions;
import io.coppice.expression.function.text.StringFunctions;
import io.coppice.expression.function.text.TextEdits;
import io.coppice.expression.function.text.TokenFunctions;
import io.coppice.expression.function.text.Utf8Functions;
import io.coppice.expression.function.time.CalendarFunctions;
import io.coppice.expression.function.time.CalendarText;
import io.coppice.expression.function.time.EpochFunctions;
import io.coppice.expression.function.time.TimeFunctions;
import io.coppice.expression.function.time.TimePatternFunctions;
import io.coppice.expression.function.web.AddressFunctions;
import io.coppice.expression.function.web.IdentifierFunctions;
import io.coppice.expression.function.web.UrlFunctions;
import io.coppice.expression.function.web.UrlHierarchy;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.function.FunctionDeclaration.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * The families of scalar and window functions, in the order of the reference. A generated index has
 * a line for each, with its functions, so that a query loads only the families that it calls.
 */
enum BuiltInFamily {
  ARITHMETIC(Heading.ARITHMETIC),
  BIT(Heading.ARITHMETIC),
  NUMBER(Heading.ARITHMETIC),
  ROUNDING(Heading.ROUNDING),
  MATH(Heading.MATHEMATICS),
  COMPARISON(Heading.COMPARISON),
  LOGIC(Heading.CONDITIONS),
  CONDITIONAL(Heading.CONDITIONS),
  TRANSFORM(Heading.CONDITIONS),
  CONVERSION(Heading.CONVERSION),
  ACCURATE_CASTS(Heading.CONVERSION),
  REINTERPRETATIONS(Heading.CONVERSION),
  TIME(Heading.TIMES),
  CALENDAR_TEXT(Heading.TIMES),
  CALENDAR(Heading.TIMES),
  TIME_PATTERN(Heading.TIMES),
  EPOCH(Heading.TIMES),
  STRING(Heading.STRINGS),
  NEEDLE(Heading.STRINGS),
  TOKEN(Heading.STRINGS),
  CONCAT(Heading.STRINGS),
  ENCODING(Heading.STRINGS),
  UTF8(Heading.STRINGS),
  READABLE(Heading.STRINGS),
  READABLE_PARSERS(Heading.STRINGS),
  PRINTF_FORMAT(Heading.STRINGS),
  QUERY_TEXTS(Heading.STRINGS),
  ERROR_NAMES(Heading.STRINGS),
  TEXT_EDITS(Heading.STRINGS),
  RADIX(Heading.STRINGS),
  PATTERN(Heading.PATTERNS),
  SEARCH(Heading.PATTERNS),
  SPLIT(Heading.PATTERNS),
  KEY_VALUE_PAIRS(Heading.PATTERNS),
  COLLECTION(Heading.COLLECTIONS),
  ARRAY(Heading.COLLECTIONS),
  ARRAY_RESHAPING(Heading.COLLECTIONS),
  ARRAY_SETS(Heading.COLLECTIONS),
  ARRAY_MOVES(Heading.COLLECTIONS),
  ARRAY_FORMULAS(Heading.COLLECTIONS),
  MAP_ARITHMETIC(Heading.COLLECTIONS),
  TUPLE(Heading.COLLECTIONS),
  VECTOR(Heading.VECTORS),
  LAMBDA(Heading.HIGHER_ORDER),
  LAMBDA_REWRITES(Heading.HIGHER_ORDER),
  CUMULATIVE_ARRAYS(Heading.HIGHER_ORDER),
  JSON(Heading.JSON),
  SIMPLE_JSON(Heading.JSON),
  JSON_PATHS(Heading.JSON),
  JSON_MERGE(Heading.JSON),
  SUBCOLUMN(Heading.DYNAMIC),
  VARIANT(Heading.DYNAMIC),
  DOCUMENT(Heading.DYNAMIC),
  URL(Heading.URLS),
  URL_HIERARCHY(Heading.URLS),
  ADDRESS(Heading.ADDRESSES),
  IDENTIFIER(Heading.IDENTIFIERS),
  BITMAP(Heading.BITMAPS),
  GEO(Heading.GEOMETRY),
  WELL_KNOWN_TEXT(Heading.GEOMETRY),
  HASH(Heading.HASHES),
  CIPHER(Heading.HASHES),
  DIGEST(Heading.HASHES),
  CONTEXT(Heading.CONTEXT),
  RANDOM(Heading.CONTEXT),
  PLANNER(Heading.SESSIONS),
  LOOKUP(Heading.DICTIONARIES),
  STATE(Heading.OTHER),
  BLOCK(Heading.OTHER),
  EFFECT(Heading.OTHER),
  WINDOWS(Heading.WINDOWS);

  static final String INDEX = "families.txt";

  private static final Map<String, BuiltInFamily> BY_FUNCTION = readIndex();

  private final Heading heading;

  BuiltInFamily(Heading heading) {
    this.heading = heading;
  }

  private static Map<String, BuiltInFamily> readIndex() {
    Map<String, BuiltInFamily> families = new HashMap<>();
    try (InputStream in = BuiltInFamily.class.getResourceAsStream(INDEX)) {
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        String[] words = line.split(" ");
        BuiltInFamily family = valueOf(words[0]);
        for (int i = 1; i < words.length; i++) {
          families.put(words[i], family);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the index of functions inside the library", e);
    }
    return families;
  }

  /** The families that may declare a function: all of them, if the index lacks its name. */
  static List<BuiltInFamily> declaring(String name) {
    BuiltInFamily listed = BY_FUNCTION.get(name);
    return listed == null ? List.of(values()) : List.of(listed);
  }

  /** Loads its classes, and has them declare their functions. */
  void declare(BiConsumer<FunctionDeclaration, Function> registry) {
    Family family =
        this == WINDOWS
            ? new Family(registry, Kind.WINDOW, heading.title(), Set.of(HANDLES_NULLS))
            : new Family(registry, Kind.SCALAR, heading.title(), Set.of());
    switch (this) {
      case ARITHMETIC -> ArithmeticFunctions.register(family);
      case BIT -> BitFunctions.register(family);
      case NUMBER -> NumberFunctions.register(family);
      case ROUNDING -> RoundingFunctions.register(family);
      case MATH -> MathFunctions.register(family);
      case COMPARISON -> ComparisonFunctions.register(family);
      case LOGIC -> LogicFunctions.register(family);
      case CONDITIONAL -> ConditionalFunctions.register(family);
      case TRANSFORM -> TransformFunctions.register(family);
      case CONVERSION -> ConversionFunctions.register(family);
      case ACCURATE_CASTS -> AccurateCasts.register(family);
      case REINTERPRETATIONS -> Reinterpretations.register(family);
      case TIME -> TimeFunctions.register(family);
      case CALENDAR_TEXT -> CalendarText.register(family);
      case CALENDAR -> CalendarFunctions.register(family);
      case TIME_PATTERN -> TimePatternFunctions.register(family);
      case EPOCH -> EpochFunctions.register(family);
      case STRING -> StringFunctions.register(family);
      case NEEDLE -> NeedleFunctions.register(family);
      case TOKEN -> TokenFunctions.register(family);
      case CONCAT -> ConcatFunctions.register(family);
      case ENCODING -> EncodingFunctions.register(family);
      case UTF8 -> Utf8Functions.register(family);
      case READABLE -> ReadableFunctions.register(family);
      case READABLE_PARSERS -> ReadableParsers.register(family);
      case PRINTF_FORMAT -> PrintfFormat.register(family);
      case QUERY_TEXTS -> QueryTexts.register(family);
      case ERROR_NAMES -> ErrorNames.register(family);
      case TEXT_EDITS -> TextEdits.register(family);
      case RADIX -> RadixFunctions.register(family);
      case PATTERN -> PatternFunctions.register(family);
      case SEARCH -> SearchFunctions.register(family);
      case SPLIT -> SplitFunctions.register(family);
      case KEY_VALUE_PAIRS -> KeyValuePairs.register(family);
      case COLLECTION -> CollectionFunctions.register(family);
      case ARRAY -> ArrayFunctions.register(family);
      case ARRAY_RESHAPING -> ArrayReshaping.register(family);
      case ARRAY_SETS -> ArraySets.register(family);
      case ARRAY_MOVES -> ArrayMoves.register(family);
      case ARRAY_FORMULAS -> ArrayFormulas.register(family);
      case MAP_ARITHMETIC -> MapArithmetic.register(family);
      case TUPLE -> TupleFunctions.register(family);
      case VECTOR -> VectorFunctions.register(family);
      case LAMBDA -> LambdaFunctions.register(family);
      case LAMBDA_REWRITES -> LambdaRewrites.register(family);
      case CUMULATIVE_ARRAYS -> CumulativeArrays.register(family);
      case JSON -> JsonFunctions.register(family);
      case SIMPLE_JSON -> SimpleJsonFunctions.register(family);
      case JSON_PATHS -> JsonPaths.register(family);
      case JSON_MERGE -> JsonMerge.register(family);
      case SUBCOLUMN -> SubcolumnFunctions.register(family);
      case VARIANT -> VariantFunctions.register(family);
      case DOCUMENT -> DocumentFunctions.register(family);
      case URL -> UrlFunctions.register(family);
      case URL_HIERARCHY -> UrlHierarchy.register(family);
      case ADDRESS -> AddressFunctions.register(family);
      case IDENTIFIER -> IdentifierFunctions.register(family);
      case BITMAP -> BitmapFunctions.register(family);
      case GEO -> GeoFunctions.register(family);
      case WELL_KNOWN_TEXT -> WellKnownText.register(family);
      case HASH -> HashFunctions.register(family);
      case CIPHER -> CipherFunctions.register(family);
      case DIGEST -> DigestFunctions.register(family);
      case CONTEXT -> ContextFunctions.register(family);
      case RANDOM -> RandomFunctions.register(family);
      case PLANNER -> PlannerFunctions.register(family);
      case LOOKUP -> LookupFunctions.register(family);
      case STATE -> StateFunctions.register(family);
      case BLOCK -> BlockFunctions.register(family);
      case EFFECT -> EffectFunctions.register(family);
      case WINDOWS -> PlannerFunctions.registerWindows(family);
    }
  }
}
