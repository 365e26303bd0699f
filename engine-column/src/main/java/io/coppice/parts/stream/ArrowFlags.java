package io.coppice.parts.stream;

/**
 * The option of the JVM that earlier releases needed.
 *
 * @deprecated Coppice needs no option. Only Arrow's own readers and writers of IPC do.
 */
@Deprecated
public final class ArrowFlags {
  /** The option that lets Arrow make a {@code ByteBuffer} of its memory. */
  public static final String FLAG = "--add-opens=java.base/java.nio=ALL-UNNAMED";

  private ArrowFlags() {}

  /** Does nothing. */
  public static void require() {}
}
