package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;

/**
 * An error that a server has reported, as opposed to trouble with the connection to it.
 *
 * <pre>
 *   i32 code, string name, string message, string stack trace, u8 whether another one follows
 * </pre>
 */
public final class ServerException extends EngineException {
  private static final long serialVersionUID = 1L;
  private static final String NAME = "DB::Exception";
  private static final int MAX_TEXT_BYTES = 1 << 24;
  private static final int MAX_NESTED = 64;

  /** A longer message is cut: it may quote a whole statement. */
  private static final int MAX_SENT_CHARS = 1 << 16;

  private final int number;

  /** An error with ClickHouse's number, which need not be among the {@link ErrorCode}s. */
  public ServerException(int number, String message) {
    super(ErrorCode.ofNumber(number), message);
    this.number = number;
  }

  /** The server's code. {@link #code} is UNKNOWN_EXCEPTION for one that Coppice does not have. */
  public int number() {
    return number;
  }

  @Override
  public ServerException within(String context) {
    ServerException wider = new ServerException(number, context + ": " + getMessage());
    wider.initCause(this);
    return wider;
  }

  static ServerException read(WireReader in) throws IOException {
    int number = (int) in.fixed(4);
    String message = readText(in);
    for (int nested = 0; in.flag(); nested++) {
      if (nested == MAX_NESTED) {
        throw new java.net.ProtocolException(
            "the server sent an error with more than " + MAX_NESTED + " nested exceptions");
      }
      in.fixed(4);
      readText(in);
    }
    ServerException error = new ServerException(number, message);
    return error.code().number() == number ? error : error.within("error " + number);
  }

  private static String readText(WireReader in) throws IOException {
    in.name();
    String message = in.string("a message", MAX_TEXT_BYTES);
    in.string("a stack trace", MAX_TEXT_BYTES);
    return message.startsWith(NAME + ": ") ? message.substring(NAME.length() + 2) : message;
  }

  /** The whole packet that reports an error. */
  public static ByteWriter packet(EngineException error) {
    String message = ErrorPhrases.opened(error.code(), String.valueOf(error.getMessage()));
    return ServerPacket.EXCEPTION
        .begin()
        .u32(error instanceof ServerException remote ? remote.number : error.code().number())
        .string(NAME)
        .string(NAME + ": " + message.substring(0, Math.min(message.length(), MAX_SENT_CHARS)))
        .string("")
        .u8(0);
  }
}
