package io.coppice.expression.json;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.json.PathTree.Member;
import io.coppice.expression.json.PathTree.Path;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.TypedPath;
import io.coppice.parts.expression.JsonOptions.Flag;
import io.coppice.parts.value.TextBytes;
import java.util.ArrayList;
import java.util.List;

/** Reads the JSON objects at one place as documents of a type. Confined to one thread. */
public final class JsonObjectReader {
  private static final int OWN_BYTES = 1024;

  private final JsonContext context;
  private final JsonInput in;
  private final JsonType type;
  private final PathTree tree;
  private final InferredValues inferred;
  private final SkippedPaths skipped;
  private final List<byte[]> typedNames;
  private final List<Path> typedPaths = new ArrayList<>();
  private final TextBytes values = new TextBytes();

  /** Of all paths beyond the type's limit, whose types do not depend on earlier values. */
  private final InferredValues.History shared = new InferredValues.History();

  private long document;
  private long objects;
  private int block;
  private int freePaths;

  public JsonObjectReader(JsonContext context, JsonType type) {
    context.hold(OWN_BYTES);
    this.context = context;
    this.in = context.in;
    this.type = type;
    this.inferred = new InferredValues(context, type.nestedType());
    this.skipped = new SkippedPaths(type, context.options);
    this.typedNames =
        type.typedPaths().stream().map(typed -> ByteText.bytes(typed.path())).toList();
    this.tree = new PathTree(context, this::describe);
    for (TypedPath typed : type.typedPaths()) {
      Path path = tree.path(ByteText.bytes(typed.path()));
      path.typed = TypedValue.of(typed.type(), context);
      typedPaths.add(path);
    }
  }

  private void describe(Path path) {
    path.skipped = skipped.covers(path.bytes);
    for (byte[] typed : typedNames) {
      path.typedBelow |= SkippedPaths.isBelow(typed, path.bytes);
    }
  }

  /** Appends the object that is next in the form that documents have in memory. */
  public void read(int depth, TextBytes out) {
    collect(depth);
    int count = tree.end();
    byte[] all = values.array();
    for (int i = 0; i < count; i++) {
      Path path = tree.ordered(i);
      if (path.typed == null || !path.typed.binary.isDefault(all, path.from, path.to)) {
        out.putVarUInt(path.bytes.length);
        out.put(path.bytes, 0, path.bytes.length);
        out.putVarUInt(path.to - path.from);
        out.put(all, path.from, path.to - path.from);
      }
    }
  }

  /** Appends the object that is next as RowBinary has it. */
  void readBinary(int depth, TextBytes out) {
    collect(depth);
    for (int i = 0; i < typedPaths.size(); i++) {
      Path path = typedPaths.get(i);
      if (path.document != document) {
        int from = values.size();
        path.typed.putDefault(values);
        keep(path, from);
      }
    }
    int count = tree.end();
    out.putVarUInt(count);
    for (int i = 0; i < count; i++) {
      Path path = tree.ordered(i);
      out.putVarUInt(path.bytes.length);
      out.put(path.bytes, 0, path.bytes.length);
      out.put(values.array(), path.from, path.to - path.from);
    }
  }

  private void collect(int depth) {
    if (block != context.block) {
      block = context.block;
      freePaths = type.maxPaths();
      inferred.renew(shared, 0);
    }
    document++;
    values.clear();
    tree.begin();
    int roomBytes = values.array().length;
    members(tree.root, depth);
    context.hold(values.array().length - (long) roomBytes);
  }

  private void members(Path parent, int depth) {
    long object = ++objects;
    Member key = parent.start;
    for (boolean more = in.enter(depth); more; more = in.more('}')) {
      key = tree.read(parent, key);
      in.colon();
      int c = in.next();
      Path path = key.path;
      boolean again = key.withLiteral == object || key.withObject == object;
      if (again && !mayRepeat(key, object, c)) {
        duplicate(path, depth);
      } else if (c == '{') {
        key.withObject = object;
        object(path, again, depth + 1);
      } else {
        key.withLiteral = object;
        value(path, c, depth + 1);
      }
    }
  }

  /** One key may have both an object and another value. */
  private boolean mayRepeat(Member key, long object, int c) {
    return (c == '{' ? key.withObject : key.withLiteral) != object
        && context.options.is(Flag.JSON_LITERAL_AND_OBJECT);
  }

  private void duplicate(Path path, int depth) {
    if (!context.options.is(Flag.JSON_SKIP_DUPLICATED_PATHS)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the JSON has the path %s twice; in a query or an INSERT, type_json_skip_duplicated_paths = 1 keeps the first",
          shown(path));
    }
    in.skip(depth + 1);
  }

  private static String shown(Path path) {
    return JsonInput.shown(path.bytes, 0, path.bytes.length);
  }

  private void object(Path path, boolean besideLiteral, int depth) {
    boolean opened =
        path.typed == null
            || (besideLiteral && !path.typed.takesObjects())
            || (path.typedBelow && context.options.is(Flag.JSON_LITERAL_AND_OBJECT));
    if (opened && !path.skipped) {
      members(path, depth);
    } else {
      value(path, '{', depth);
    }
  }

  private void value(Path path, int c, int depth) {
    int from = values.size();
    if (path.skipped || (c == 'n' && path.typed == null)) {
      in.skip(depth);
    } else if (path.document == document) {
      duplicate(path, depth);
    } else if (path.typed == null) {
      InferredValues.History history = history(path);
      boolean outer = context.inSharedPath;
      context.inSharedPath = outer || history == shared;
      inferred.ofPath(c, history, depth, values);
      context.inSharedPath = outer;
      keep(path, from);
    } else if (typed(path, depth)) {
      keep(path, from);
    }
  }

  private InferredValues.History history(Path path) {
    InferredValues.History history = path.history;
    if (history != null && !inferred.isStale(history)) {
      return history;
    }
    if (freePaths == 0) {
      return shared;
    }
    freePaths--;
    path.history = history != null ? history : new InferredValues.History();
    inferred.renew(path.history, type.maxTypes());
    return path.history;
  }

  private boolean typed(Path path, int depth) {
    int start = in.at;
    if (path.typed.read(depth, values)) {
      return true;
    }
    in.at = start;
    in.skip(depth);
    if (!context.options.is(Flag.JSON_SKIP_INVALID_TYPED_PATHS)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the path %s is of type %s, which does not hold %s; correct the value, or declare"
              + " another type for the path in the JSON type",
          shown(path),
          path.typed.type.text(),
          JsonInput.shown(in.bytes, start, in.at));
    }
    return false;
  }

  private void keep(Path path, int from) {
    path.document = document;
    path.from = from;
    path.to = values.size();
    tree.choose(path);
  }
}
