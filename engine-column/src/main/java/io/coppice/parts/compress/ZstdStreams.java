package io.coppice.parts.compress;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import io.coppice.base.codec.DecodedInput;
import io.coppice.base.codec.EncodedOutput;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** ZSTD as a stream: whole files of rows, not frames of a part. Stateless. */
public final class ZstdStreams {
  /** What ClickHouse takes for its output when no level is said. */
  private static final int USUAL_LEVEL = 3;

  private ZstdStreams() {}

  /**
   * What a compressed stream holds, frame behind frame; closing closes both. Damage is a {@link
   * java.util.zip.ZipException}.
   */
  public static InputStream input(InputStream in) throws IOException {
    return FileCodecs.checked("zstd", in, ZstdStreams::decoding);
  }

  private static InputStream decoding(InputStream in) {
    ZstdDecompressCtx context = new ZstdDecompressCtx();
    return new DecodedInput(
        in,
        (source, target) -> {
          try {
            return context.decompressDirectByteBufferStream(target, source);
          } catch (ZstdException e) {
            throw new IOException(e.getMessage(), e);
          }
        },
        context::close);
  }

  /** A stream whose bytes go compressed to another; closing closes both. */
  public static OutputStream output(OutputStream out, int level) throws IOException {
    ZstdCompressCtx context = new ZstdCompressCtx().setLevel(level == 0 ? USUAL_LEVEL : level);
    return new EncodedOutput(
        out,
        (source, target, next) ->
            context.compressDirectByteBufferStream(
                target,
                source,
                switch (next) {
                  case MORE -> EndDirective.CONTINUE;
                  case FLUSH -> EndDirective.FLUSH;
                  case END -> EndDirective.END;
                }),
        context::close);
  }
}
