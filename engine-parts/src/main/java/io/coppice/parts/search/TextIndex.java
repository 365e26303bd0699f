package io.coppice.parts.search;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ColumnReferences;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.table.TextIndexLayout;
import io.coppice.parts.textindex.Tokenizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The declaration of a text index, checked. The preprocessor changes each string, the tokenizer
 * cuts it, and the postprocessor changes each token. All this is one expression, {@link #input},
 * and one tokenizer for its values. The writer and the filters use the same two, so a search finds
 * the same rows with and without the index's files.
 */
public final class TextIndex {
  /** Stands for one string or token in the preprocessor and the postprocessor. */
  private static final Identifier VALUE = Identifier.of("_text");

  private static final Set<String> CASES = Set.of("lower", "upper", "lowerUTF8", "upperUTF8");

  private final CreateTable.Index declared;
  private final TextIndexArguments arguments;
  private final Expression subject;
  private final DataType subjectType;
  private final Tokenizer cutting;
  private final Optional<Expression> preprocessor;
  private final Optional<Expression> postprocessor;
  private final boolean nullable;

  private TextIndex(CreateTable.Index declared, ExpressionCompiler compiler) {
    this.declared = declared;
    this.arguments = new TextIndexArguments(declared.type().arguments());
    this.cutting = arguments.tokenizer();
    List<Expression> elements = declared.expression().keyElements();
    if (elements.size() != 1) {
      throw EngineException.of(
          ErrorCode.INCORRECT_NUMBER_OF_COLUMNS,
          "a text index takes one expression, but this one has %s; create an index for each",
          elements.size());
    }
    this.subject = Forms.plain(elements.get(0));
    this.subjectType = compiler.typeOf(subject);
    if (!stringType().bare().isStringOrFixedString()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the text index's expression %s has type %s, expected String, FixedString or arrays of these",
          elements.get(0).text(),
          subjectType.text());
    }
    this.preprocessor = processor("preprocessor", stringType());
    this.postprocessor = processor("postprocessor", PlainType.STRING);
    this.nullable = compiler.typeOf(input()).nullable();
  }

  /** Whether an index is of the type {@code text}. */
  public static boolean is(CreateTable.Index declared) {
    return declared.type().name().equals("text");
  }

  /**
   * Checks a declaration.
   *
   * @param compiler over the table's columns
   * @throws EngineException naming the index
   */
  public static TextIndex of(CreateTable.Index declared, ExpressionCompiler compiler) {
    try {
      return new TextIndex(declared, compiler);
    } catch (EngineException e) {
      throw e.within("text index " + declared.name());
    }
  }

  /**
   * How the index is written in a table with these settings.
   *
   * @throws EngineException if it cannot be
   */
  public TextIndexLayout layout(TableSettings settings) {
    try {
      if (arguments.positions()) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "support_phrase_search is experimental in ClickHouse and not supported here;"
                + " hasPhrase works without it");
      }
      return arguments.layout(settings.textIndexLayout());
    } catch (EngineException e) {
      throw e.within("text index " + name());
    }
  }

  private Optional<Expression> processor(String role, DataType from) {
    return arguments.get(role).map(written -> checked(role, written, from));
  }

  private Expression checked(String role, Expression written, DataType from) {
    Expression function = ofValue(Forms.plain(written));
    TypedExpression compiled = ExpressionCompiler.of(Map.of(VALUE.name(), from)).compile(function);
    boolean gives =
        role.equals("preprocessor")
            ? compiled.type().bare().isStringOrFixedString()
            : compiled.type() == PlainType.STRING;
    if (!gives
        || !(function instanceof FunctionCall)
        || compiled.columns().isEmpty()
        || !Effects.isDeterministic(function)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_QUERY,
          "the text index's %s %s is not a deterministic function of %s that gives a string",
          role,
          written.text(),
          declared.expression().text());
    }
    return function;
  }

  private Expression ofValue(Expression function) {
    return function.equals(subject)
        ? VALUE
        : ExpressionRewriter.withChildren(function, this::ofValue);
  }

  public CreateTable.Index declared() {
    return declared;
  }

  public String name() {
    return declared.name();
  }

  /** The expression whose strings {@link #tokenizer} cuts into what the index holds. */
  public Expression input() {
    return input(subject);
  }

  /** The {@link #input} for another expression that has the values of the indexed one. */
  Expression input(Expression values) {
    if (postprocessor.isEmpty()) {
      return preprocessed(values);
    }
    Expression tokens =
        FunctionCall.of(
            "tokens", preprocessor.orElse(VALUE), new Literal.StringLiteral(cutting.text()));
    Expression all = each(tokens, values, depth());
    return each(postprocessor.get(), depth() > 0 ? FunctionCall.of("arrayFlatten", all) : all, 1);
  }

  /** Cuts the values of {@link #input}. */
  public Tokenizer tokenizer() {
    return postprocessor.isPresent() ? Tokenizer.whole() : cutting;
  }

  /** Whether the input is the same in every time zone, as far as that is plain to see. */
  public boolean ignoresZone() {
    Expression inner = subject;
    while (inner instanceof FunctionCall call
        && call.arguments().size() == 1
        && (CASES.contains(call.name())
            || Set.of("mapKeys", "mapValues", "JSONAllPaths").contains(call.name()))) {
      inner = call.arguments().get(0);
    }
    return inner instanceof Identifier && postprocessor.isEmpty() && onlyChangesCase();
  }

  /** The indexed expression, in its {@linkplain Forms#plain plain} form. */
  Expression subject() {
    return subject;
  }

  /** The subject after the preprocessor. */
  public Expression preprocessed() {
    return preprocessed(subject);
  }

  private Expression preprocessed(Expression values) {
    return preprocessor.map(function -> each(function, values, depth())).orElse(values);
  }

  DataType subjectType() {
    return subjectType;
  }

  /** One of the indexes of several tables, if each has one and all search alike. */
  public static Optional<TextIndex> shared(List<Optional<TextIndex>> indexes) {
    return indexes.stream().map(one -> one.map(TextIndex::meaning)).distinct().count() == 1
        ? indexes.get(0)
        : Optional.empty();
  }

  private List<Object> meaning() {
    return List.of(cutting, preprocessor, postprocessor, depth(), nullable);
  }

  /** The tokenizer that was declared. */
  Tokenizer cutting() {
    return cutting;
  }

  boolean hasPreprocessor() {
    return preprocessor.isPresent();
  }

  boolean hasPostprocessor() {
    return postprocessor.isPresent();
  }

  /** Whether the input may be NULL. */
  boolean nullable() {
    return nullable;
  }

  /** How many arrays are around the strings of the subject. */
  int depth() {
    int depth = 0;
    for (DataType type = subjectType.bare(); type.isArray(); type = type.children().get(0).bare()) {
      depth++;
    }
    return depth;
  }

  /** The type of the subject's strings. */
  DataType stringType() {
    DataType type = subjectType;
    while (type.bare() instanceof DataType.ArrayType array) {
      type = array.element();
    }
    return type.withoutLowCardinality();
  }

  /** Whether the preprocessor turns each piece of ASCII into a piece of the result. */
  boolean onlyChangesCase() {
    Expression inner = preprocessor.orElse(VALUE);
    while (inner instanceof FunctionCall call && CASES.contains(call.name())) {
      inner = call.arguments().get(0);
    }
    return inner.equals(VALUE);
  }

  private static Expression each(Expression function, Expression values, int depth) {
    return depth == 0
        ? ColumnReferences.replace(function, name -> name.equals(VALUE) ? values : name)
        : FunctionCall.of(
            "arrayMap",
            new Expression.Lambda(List.of(VALUE.name()), each(function, VALUE, depth - 1)),
            values);
  }

  /** What the preprocessor makes of a constant. NULL has no tokens, and is given as no bytes. */
  byte[] preprocess(Expression constant) {
    return apply(preprocessor.orElse(VALUE), constant);
  }

  private static byte[] apply(Expression function, Expression constant) {
    return Forms.bytes(ExpressionCompiler.of(Map.of()).compile(each(function, constant, 0)))
        .orElse(new byte[0]);
  }

  /** What the postprocessor makes of tokens. It drops those that it leaves empty. */
  List<byte[]> postprocess(List<byte[]> tokens) {
    if (postprocessor.isEmpty()) {
      return tokens;
    }
    List<byte[]> changed = new ArrayList<>();
    tokens.forEach(one -> changed.add(apply(postprocessor.get(), Literal.StringLiteral.of(one))));
    changed.removeIf(token -> token.length == 0);
    return changed;
  }

  /** The tokens of the index that a search for a preprocessed text looks for. */
  List<byte[]> needles(byte[] text) {
    return postprocessor.isPresent() ? postprocess(cutting.tokens(text)) : cutting.needles(text);
  }
}
