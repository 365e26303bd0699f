package io.coppice.query.file;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.parts.text.DataFormat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The arguments of a call. Errors never quote the call, which may hold a secret. Immutable.
 *
 * <pre>
 *   file(path | [paths] [, format [, structure [, compression]]])
 *   url(address [, format [, structure [, compression]]] [, headers('name' = 'value', …)])
 *   s3(address [, NOSIGN | key, secret [, token]] [, format [, structure [, compression
 *       [, partition strategy [, partition columns in the file]]]]])
 * </pre>
 *
 * <p>All but the first may also be named, as in {@code format = 'CSV'}.
 */
public final class FileCall {
  /** The three functions. The name of each is also that of its privilege. */
  public enum Kind {
    FILE,
    S3,
    URL;

    /** The function of a name, whatever its case. */
    public static Optional<Kind> of(String name) {
      return Stream.of(values()).filter(kind -> kind.name().equalsIgnoreCase(name)).findFirst();
    }

    public String function() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final String FORMAT = "format";
  private static final String STRUCTURE = "structure";
  private static final String COMPRESSION = "compression_method";
  private static final String STRATEGY = "partition_strategy";
  private static final String KEEPS_COLUMNS = "partition_columns_in_data_file";
  private static final String KEY = "access_key_id";
  private static final String SECRET = "secret_access_key";
  private static final String TOKEN = "session_token";
  private static final String UNSIGNED = "no_sign_request";
  private static final List<String> OF_ALL = List.of(FORMAT, STRUCTURE, COMPRESSION);
  private static final List<String> OF_WRITES = List.of(STRATEGY, KEEPS_COLUMNS);

  /** ClickHouse's formats that {@link DataFormat} lacks. They must not be taken for keys. */
  private static final Pattern OTHER_FORMATS =
      Pattern.compile("(?i)auto|one|orc|avro|npy|rawblob|msgpack|parquetmetadata");

  private final Kind kind;
  private final Constants constants;
  private final List<String> paths;
  private final Map<String, String> arguments = new HashMap<>();
  private final Map<String, String> headers = new LinkedHashMap<>();

  /** Computes arguments. */
  public interface Constants {
    /** The strings of a constant string or array of strings; empty if it is neither. */
    Optional<List<String>> texts(Expression argument);
  }

  /** Reads a call of one of the {@link Kind}s. */
  public FileCall(FunctionCall call, Constants constants) {
    this.kind = Kind.of(call.name()).orElseThrow();
    this.constants = constants;
    if (call.arguments().isEmpty()) {
      throw wrongCount();
    }
    this.paths =
        kind == Kind.FILE
            ? constants.texts(call.arguments().get(0)).orElseThrow(() -> noText("the path"))
            : List.of(text(call.arguments().get(0), "the URL"));
    List<String> unnamed = new ArrayList<>();
    for (Expression argument : call.arguments().subList(1, call.arguments().size())) {
      if (argument.bare() instanceof FunctionCall inner && inner.name().equals("headers")) {
        addHeaders(inner);
      } else if (pair(argument).isPresent()) {
        addNamed(pair(argument).get());
      } else {
        unnamed.add(text(argument, "argument " + (unnamed.size() + 2)));
      }
    }
    List<String> names = kind == Kind.S3 ? namesOfS3(unnamed) : OF_ALL;
    if (unnamed.size() > names.size()) {
      throw wrongCount();
    }
    for (int i = 0; i < unnamed.size(); i++) {
      put(names.get(i), unnamed.get(i));
    }
  }

  private static Optional<List<Expression>> pair(Expression argument) {
    return argument.bare() instanceof FunctionCall call
            && call.name().equals("equals")
            && call.arguments().size() == 2
        ? Optional.of(call.arguments())
        : Optional.empty();
  }

  private String text(Expression argument, String what) {
    if (argument.bare() instanceof Literal && argument.bare().text().matches("[01]|true|false")) {
      return argument.bare().text();
    }
    return constants
        .texts(argument)
        .filter(texts -> texts.size() == 1)
        .orElseThrow(() -> noText(what))
        .get(0);
  }

  private void addHeaders(FunctionCall given) {
    if (kind != Kind.URL) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED, "%s takes no headers; only url does", kind.function());
    }
    for (Expression header : given.arguments()) {
      List<Expression> sides =
          pair(header).orElseThrow(() -> bad("expected headers('name' = 'value', …)"));
      headers.put(text(sides.get(0), "a header's name"), text(sides.get(1), "a header's value"));
    }
  }

  private void addNamed(List<Expression> sides) {
    String written = text(sides.get(0), "an argument's name");
    String name = written.equals("compression") ? COMPRESSION : written;
    List<String> known = new ArrayList<>(OF_ALL);
    known.addAll(kind == Kind.URL ? List.of() : OF_WRITES);
    known.addAll(kind == Kind.S3 ? List.of(KEY, SECRET, TOKEN, UNSIGNED) : List.of());
    if (!known.contains(name)) {
      throw bad("an argument has an unknown name; there are " + String.join(", ", known));
    }
    put(name, text(sides.get(1), name));
  }

  private void put(String name, String value) {
    if (arguments.put(name, value) != null) {
      throw bad(name + " is given twice");
    }
  }

  private static List<String> namesOfS3(List<String> unnamed) {
    List<String> names = new ArrayList<>();
    if (!unnamed.isEmpty() && unnamed.get(0).equalsIgnoreCase("NOSIGN")) {
      names.add(UNSIGNED);
    } else if (unnamed.size() >= 2 && !isFormat(unnamed.get(0))) {
      names.addAll(List.of(KEY, SECRET));
      if (unnamed.size() >= 3 && !isFormat(unnamed.get(2))) {
        names.add(TOKEN);
      }
    }
    names.addAll(OF_ALL);
    names.addAll(OF_WRITES);
    return names;
  }

  private static boolean isFormat(String text) {
    return OTHER_FORMATS.matcher(text).matches()
        || DataFormat.names(false).stream().anyMatch(text::equalsIgnoreCase);
  }

  private EngineException noText(String what) {
    return EngineException.of(
        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
        "%s: %s must be a constant string",
        kind.function(),
        what);
  }

  private EngineException bad(String why) {
    return EngineException.of(ErrorCode.BAD_ARGUMENTS, "%s: %s", kind.function(), why);
  }

  private EngineException wrongCount() {
    return EngineException.of(
        ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
        "wrong number of arguments, expected %s(%s[, format[, structure[, compression]]])",
        kind.function(),
        kind == Kind.FILE ? "path" : kind == Kind.URL ? "URL" : "URL[, key, secret[, token]]");
  }

  public Kind kind() {
    return kind;
  }

  /** The paths or the URL, as written. */
  List<String> paths() {
    return paths;
  }

  private Optional<String> stated(String name) {
    return Optional.ofNullable(arguments.get(name)).filter(text -> !text.equalsIgnoreCase("auto"));
  }

  Optional<String> format() {
    return stated(FORMAT);
  }

  /** The columns as in a CREATE TABLE; empty where the files are to tell. */
  public Optional<String> structure() {
    return stated(STRUCTURE);
  }

  String compression() {
    return stated(COMPRESSION).orElse("auto");
  }

  Map<String, String> headers() {
    return Collections.unmodifiableMap(headers);
  }

  /** Whether the call asks for Hive's layout; empty if it names no strategy. */
  Optional<Boolean> wantsHive() {
    Optional<String> strategy = stated(STRATEGY);
    if (strategy.filter(name -> !name.matches("(?i)hive|wildcard")).isPresent()) {
      throw bad(STRATEGY + " must be 'hive' or 'wildcard'");
    }
    return strategy.map(name -> name.equalsIgnoreCase("hive"));
  }

  boolean keepsPartitionColumns() {
    return flag(KEEPS_COLUMNS);
  }

  private boolean flag(String name) {
    String value = arguments.getOrDefault(name, "0");
    if (!value.matches("(?i)[01]|true|false|nosign")) {
      throw bad(name + " must be 0 or 1");
    }
    return !value.matches("(?i)0|false");
  }

  /** The keys that the call gives for a bucket, or their absence by NOSIGN; else empty. */
  Optional<S3Endpoint> ownKeys(String bucketUrl, String region) {
    String key = arguments.getOrDefault(KEY, "");
    String secret = arguments.getOrDefault(SECRET, "");
    String token = arguments.getOrDefault(TOKEN, "");
    boolean keyed = !(key + secret + token).isEmpty();
    if (keyed && (key.isBlank() || secret.isBlank() || flag(UNSIGNED))) {
      throw bad("expected either NOSIGN, or both an access key and a secret key");
    }
    return keyed || flag(UNSIGNED)
        ? Optional.of(new S3Endpoint(bucketUrl, key, secret, region, token, Optional.empty()))
        : Optional.empty();
  }
}
