package io.coppice.parts.set;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.Disk;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.SharedContents;
import java.io.IOException;
import java.lang.ref.SoftReference;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Opens the new parts of a table. Parts that follow each other share what their small files have in
 * common, so that columns.txt is parsed and kept once for many. Thread-safe.
 */
final class PartOpener {
  /** What is shared grows with every part, so it is begun anew after so many. */
  private static final int SHARING_PARTS = 64;

  private final LoadedPart.Hints hints;
  private final BufferAllocator allocator;

  /** Soft, because an idle table would keep it for ever. */
  @GuardedBy("this")
  private SoftReference<SharedContents> contents = new SoftReference<>(null);

  @GuardedBy("this")
  private int uses;

  PartOpener(LoadedPart.Hints hints, BufferAllocator allocator) {
    this.hints = hints;
    this.allocator = allocator;
  }

  LoadedPart open(Disk directory, PartName name) throws IOException {
    try (Decompressor decompressor = new Decompressor(allocator)) {
      return LoadedPart.open(directory, name.text(), hints, decompressor, shared());
    }
  }

  private synchronized SharedContents shared() {
    SharedContents shared = contents.get();
    if (shared == null || uses == SHARING_PARTS) {
      shared = new SharedContents();
      contents = new SoftReference<>(shared);
      uses = 0;
    }
    uses++;
    return shared;
  }
}
