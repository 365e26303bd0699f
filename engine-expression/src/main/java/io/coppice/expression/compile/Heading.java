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
import java.util.Set;
import java.util.function.BiConsumer;

/** The headings of the reference, in its order, with the families of functions under each. */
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

  /** Loads its families, and has them declare their functions. */
  void declare(BiConsumer<FunctionDeclaration, Function> registry) {
    Family family =
        this == WINDOWS
            ? new Family(registry, Kind.WINDOW, title, Set.of(HANDLES_NULLS))
            : new Family(registry, Kind.SCALAR, title, Set.of());
    switch (this) {
      case ARITHMETIC -> {
        ArithmeticFunctions.register(family);
        BitFunctions.register(family);
        NumberFunctions.register(family);
      }
      case ROUNDING -> RoundingFunctions.register(family);
      case MATHEMATICS -> MathFunctions.register(family);
      case COMPARISON -> ComparisonFunctions.register(family);
      case CONDITIONS -> {
        LogicFunctions.register(family);
        ConditionalFunctions.register(family);
        TransformFunctions.register(family);
      }
      case CONVERSION -> {
        ConversionFunctions.register(family);
        AccurateCasts.register(family);
        Reinterpretations.register(family);
      }
      case TIMES -> {
        TimeFunctions.register(family);
        CalendarText.register(family);
        CalendarFunctions.register(family);
        TimePatternFunctions.register(family);
        EpochFunctions.register(family);
      }
      case STRINGS -> {
        StringFunctions.register(family);
        NeedleFunctions.register(family);
        TokenFunctions.register(family);
        ConcatFunctions.register(family);
        EncodingFunctions.register(family);
        Utf8Functions.register(family);
        ReadableFunctions.register(family);
        ReadableParsers.register(family);
        PrintfFormat.register(family);
        QueryTexts.register(family);
        ErrorNames.register(family);
        TextEdits.register(family);
        RadixFunctions.register(family);
      }
      case PATTERNS -> {
        PatternFunctions.register(family);
        SearchFunctions.register(family);
        SplitFunctions.register(family);
        KeyValuePairs.register(family);
      }
      case COLLECTIONS -> {
        CollectionFunctions.register(family);
        ArrayFunctions.register(family);
        ArrayReshaping.register(family);
        ArraySets.register(family);
        ArrayMoves.register(family);
        ArrayFormulas.register(family);
        MapArithmetic.register(family);
        TupleFunctions.register(family);
      }
      case VECTORS -> VectorFunctions.register(family);
      case HIGHER_ORDER -> {
        LambdaFunctions.register(family);
        LambdaRewrites.register(family);
        CumulativeArrays.register(family);
      }
      case JSON -> {
        JsonFunctions.register(family);
        SimpleJsonFunctions.register(family);
        JsonPaths.register(family);
        JsonMerge.register(family);
      }
      case DYNAMIC -> {
        SubcolumnFunctions.register(family);
        VariantFunctions.register(family);
        DocumentFunctions.register(family);
      }
      case URLS -> {
        UrlFunctions.register(family);
        UrlHierarchy.register(family);
      }
      case ADDRESSES -> AddressFunctions.register(family);
      case IDENTIFIERS -> IdentifierFunctions.register(family);
      case BITMAPS -> BitmapFunctions.register(family);
      case GEOMETRY -> {
        GeoFunctions.register(family);
        WellKnownText.register(family);
      }
      case HASHES -> {
        HashFunctions.register(family);
        CipherFunctions.register(family);
        DigestFunctions.register(family);
      }
      case CONTEXT -> {
        ContextFunctions.register(family);
        RandomFunctions.register(family);
      }
      case SESSIONS -> PlannerFunctions.register(family);
      case DICTIONARIES -> LookupFunctions.register(family);
      case OTHER -> {
        StateFunctions.register(family);
        BlockFunctions.register(family);
        EffectFunctions.register(family);
      }
      case WINDOWS -> PlannerFunctions.registerWindows(family);
    }
  }
}
