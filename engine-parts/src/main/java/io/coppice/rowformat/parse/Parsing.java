package io.coppice.rowformat.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.BinaryValues;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.JsonOptions;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The settings and buffers that the {@link ValueParser}s of one reader share. Confined to one
 * thread.
 */
public final class Parsing implements AutoCloseable {
  /** Input can have any number of types, so their trials are dropped at this many. */
  private static final int MAX_TRIALS = 1024;

  /** Of times that name none. */
  public final ZoneId zone;

  public final FormatSettings settings;
  final JsonOptions json;
  private final boolean emptyAsDefault;
  public final BufferAllocator allocator;

  /** Counts the batches. The types inside JSON depend on earlier rows of the same one. */
  int block;

  /** How many trials are reading. Each level has its own, since a type can lie inside itself. */
  int trialDepth;

  private final Map<Place, Trial> trials = new HashMap<>();

  private record Place(DataType type, int depth) {}

  /** Reads one value of a type on the way into a Variant or Dynamic. */
  record Trial(ValueParser parser, FieldVector vector, BinaryValues binary) {}

  public Parsing(ZoneId zone, FormatSettings settings, BufferAllocator allocator) {
    this.zone = zone;
    this.settings = settings;
    this.emptyAsDefault = settings.is(FormatSetting.JSON_EMPTY_AS_DEFAULT);
    this.json = settings.json();
    this.allocator = allocator;
  }

  /** Passes over an empty string of JSON if it is next, and stands for a default. */
  public boolean skipsEmptyString(TextCursor in) {
    boolean empty =
        emptyAsDefault
            && in.end - in.position > 1
            && in.bytes[in.position] == '"'
            && in.bytes[in.position + 1] == '"';
    in.position += empty ? 2 : 0;
    return empty;
  }

  public void beginBlock() {
    block++;
  }

  /** The trial of a type, with room for one row. */
  Trial trial(DataType type) {
    Place place = new Place(type, trialDepth);
    Trial trial = trials.get(place);
    if (trial == null) {
      if (trialDepth == 0 && trials.size() > MAX_TRIALS) {
        close();
      }
      trial =
          new Trial(
              ValueParser.of(type, this),
              ArrowMapping.field("value", type).createVector(allocator),
              new BinaryValues(ValueType.of(type)));
      trials.put(place, trial);
      Vectors.reserve(trial.vector, 1);
    }
    return trial;
  }

  @Override
  public void close() {
    trials.values().forEach(trial -> trial.vector.close());
    trials.clear();
  }

  /** Whether the input is at fault, and not the memory or a cancellation. */
  public static boolean isInputError(EngineException e) {
    return e.code().kind() == ErrorCode.Kind.USAGE && e.code() != ErrorCode.QUERY_WAS_CANCELLED
        || e.code().kind() == ErrorCode.Kind.CORRUPTION;
  }
}
