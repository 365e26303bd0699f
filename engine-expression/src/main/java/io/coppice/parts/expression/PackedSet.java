package io.coppice.parts.expression;

import io.coppice.base.check.Internal;
import io.coppice.base.codec.Zlib;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.type.DataType;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.parts.nativeformat.NativeWriter;
import io.coppice.parts.table.ArrowMapping;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ref.SoftReference;
import java.nio.channels.Channels;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Encodes the members of a set for {@link StoredSets}: Native blocks of one column, compressed with
 * zlib, in Base64. The digest is the first half of the SHA-256 of the compressed bytes.
 * Thread-safe.
 */
@Internal
public final class PackedSet {
  private static final int FASTEST_LEVEL = 1;

  /** The decoded sets by their mutation's text and their digest. All parts use one hash table. */
  private static final Map<String, Map<String, SoftReference<ValueSet>>> DECODED =
      Collections.synchronizedMap(new WeakHashMap<>());

  private PackedSet() {}

  /** The right side of IN for a set in memory that is not empty. */
  public static Expression of(ValueSet set) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    List<DataType> types = List.of(set.memberType());
    try (BufferAllocator allocator = new RootAllocator();
        OutputStream out = Zlib.deflate(packed, FASTEST_LEVEL, false);
        NativeWriter writer = new NativeWriter(Channels.newChannel(out), allocator)) {
      for (Values chunk : set.chunks()) {
        try (BatchMemory memory = new BatchMemory(allocator)) {
          writer.write(
              new VectorSchemaRoot(
                  List.of(ArrowMapping.field("member", types.get(0))),
                  BatchColumn.vectors(BatchColumn.of(List.of(chunk), types, chunk.size(), memory)),
                  chunk.size()));
        }
      }
    }
    byte[] bytes = packed.toByteArray();
    String text = Base64.getEncoder().encodeToString(bytes);
    return StoredSets.call(
        digest(bytes), Optional.of(new StoredSets.Members(text, 0, text.length())));
  }

  /** The set that an expression names, if it names one. */
  static Optional<ValueSet> named(Expression expression) {
    return StoredSets.digest(expression)
        .map(
            digest ->
                decoded(
                    digest,
                    StoredSets.members(expression)
                        .orElseThrow(() -> unreadable(digest, "its members are not stored"))));
  }

  private static ValueSet decoded(String digest, StoredSets.Members members) {
    Map<String, SoftReference<ValueSet>> sets =
        DECODED.computeIfAbsent(members.text(), any -> new HashMap<>());
    synchronized (sets) {
      ValueSet set = sets.containsKey(digest) ? sets.get(digest).get() : null;
      if (set == null) {
        set = decode(digest, members);
        sets.put(digest, new SoftReference<>(set));
      }
      return set;
    }
  }

  private static ValueSet decode(String digest, StoredSets.Members members) {
    byte[] bytes;
    try {
      bytes = Base64.getDecoder().decode(members.text().substring(members.from(), members.to()));
    } catch (IllegalArgumentException e) {
      throw unreadable(digest, "its members are damaged: " + e.getMessage());
    }
    if (!digest(bytes).equals(digest)) {
      throw unreadable(digest, "its members are damaged");
    }
    try (BufferAllocator allocator = new RootAllocator();
        InputStream in = Zlib.inflate(new ByteArrayInputStream(bytes), false);
        NativeReader reader = new NativeReader(Channels.newChannel(in), digest, allocator)) {
      ValueSet set = null;
      for (Optional<VectorSchemaRoot> next = reader.next();
          next.isPresent();
          next = reader.next()) {
        try (VectorSchemaRoot block = next.get()) {
          if (set == null) {
            DataType type = ArrowMapping.typeOf(block.getVector(0).getField());
            set = new ValueSet(digest, List.of(type), moreBytes -> {});
          }
          set.add(block.getFieldVectors(), block.getRowCount());
        }
      }
      if (set == null) {
        throw unreadable(digest, "it has no members");
      }
      return set;
    } catch (IOException e) {
      throw unreadable(digest, "its members are damaged: " + e.getMessage());
    }
  }

  private static String digest(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes), 0, 16);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }

  private static EngineException unreadable(String digest, String cause) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "can't read the set %s, which holds the stored result of a mutation's subquery: %s;"
            + " end the mutation with KILL MUTATION, and send the statement with its subquery"
            + " again",
        digest,
        cause);
  }
}
