package io.coppice.parts.format;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import org.roaringbitmap.ArrayContainer;
import org.roaringbitmap.BitmapContainer;
import org.roaringbitmap.CharIterator;
import org.roaringbitmap.Container;
import org.roaringbitmap.ContainerPointer;
import org.roaringbitmap.RoaringBitmap;
import org.roaringbitmap.RunContainer;

/** Roaring bitmaps in their portable format, as ClickHouse writes them. Stateless. */
public final class RoaringBytes {
  /** The most numbers that a container lists. More are a bitmap of 8 KiB. */
  public static final int MAX_LISTED = 4096;

  private RoaringBytes() {}

  /** The bytes of a bitmap. They depend only on its numbers. */
  public static byte[] of(RoaringBitmap bitmap) {
    // Where runs are as long as a list, ClickHouse writes the list, and the library keeps either.
    RoaringBitmap shortest = new RoaringBitmap();
    for (ContainerPointer at = bitmap.getContainerPointer();
        at.getContainer() != null;
        at.advance()) {
      Container one = at.getContainer();
      if (one instanceof RunContainer && one.getCardinality() <= MAX_LISTED) {
        CharIterator each = one.getCharIterator();
        one = new ArrayContainer(one.getCardinality());
        while (each.hasNext()) {
          one = one.add(each.next());
        }
      }
      shortest.append(at.key(), one.runOptimize());
    }
    byte[] bytes = Heap.bytes(shortest.serializedSizeInBytes());
    shortest.serialize(ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN));
    return bytes;
  }

  /**
   * Reads a bitmap that a checksum vouches for. The order of its numbers is not checked.
   *
   * @throws EngineException with the given code
   */
  public static RoaringBitmap read(ByteReader in, ErrorCode code) {
    ByteBuffer bytes = in.rest();
    RoaringBitmap bitmap = new RoaringBitmap();
    try {
      bitmap.deserialize(bytes);
    } catch (IOException | RuntimeException e) {
      throw new EngineException(code, damaged(in, in.offset()), e);
    }
    Heap.taking(bitmap.serializedSizeInBytes());
    in.skip(bitmap.serializedSizeInBytes());
    return bitmap;
  }

  /**
   * Reads a bitmap from anywhere.
   *
   * @throws EngineException INCORRECT_DATA, also if its numbers do not ascend or are miscounted
   */
  public static RoaringBitmap readChecked(ByteReader in) {
    long offset = in.offset();
    RoaringBitmap bitmap = read(in, ErrorCode.INCORRECT_DATA);
    int key = -1;
    for (ContainerPointer at = bitmap.getContainerPointer();
        at.getContainer() != null;
        at.advance()) {
      if (at.key() <= key || !isSound(at.getContainer())) {
        throw EngineException.of(ErrorCode.INCORRECT_DATA, "%s", damaged(in, offset));
      }
      key = at.key();
    }
    return bitmap;
  }

  private static boolean isSound(Container numbers) {
    int last = -1;
    if (numbers instanceof RunContainer runs) {
      for (int i = 0; i < runs.numberOfRuns(); i++) {
        if (runs.getValue(i) <= last) {
          return false;
        }
        last = runs.getValue(i) + runs.getLength(i);
      }
      return last >= 0 && last <= Character.MAX_VALUE;
    }
    int count = 0;
    if (numbers instanceof BitmapContainer bits) {
      for (LongBuffer words = bits.toLongBuffer().rewind(); words.hasRemaining(); ) {
        count += Long.bitCount(words.get());
      }
      return count == numbers.getCardinality();
    }
    for (CharIterator each = numbers.getCharIterator(); each.hasNext(); count++) {
      int next = each.nextAsInt();
      if (next <= last) {
        return false;
      }
      last = next;
    }
    return count == numbers.getCardinality();
  }

  private static String damaged(ByteReader in, long offset) {
    return in.name() + ": the Roaring bitmap at " + offset + " is damaged";
  }
}
