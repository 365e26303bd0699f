package io.coppice.distributed.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.language.text.ByteText;

/**
 * How an entry ended on a host. The znode {@code finished/HOST} holds the code, a line feed and the
 * escaped message.
 *
 * @param code ClickHouse's error number; 0 for success
 */
public record HostStatus(int code, String message) {
  static final HostStatus OK = new HostStatus(0, "");

  static final int MAX_CHARS = 10_000;

  static HostStatus of(EngineException e) {
    String message = String.valueOf(e.getMessage());
    return new HostStatus(
        e.code().number(),
        "Code: %s. DB::Exception: %s. (%s)"
            .formatted(
                e.code().number(),
                message.substring(0, Math.min(message.length(), MAX_CHARS)),
                e.code()));
  }

  static HostStatus parse(byte[] data) {
    String[] lines = ByteText.of(data).split("\n", 2);
    return lines.length == 2 && lines[0].matches("-?[0-9]{1,9}")
        ? new HostStatus(Integer.parseInt(lines[0]), Escapes.unescape(lines[1]))
        : new HostStatus(-1, "the host's status cannot be read");
  }

  byte[] bytes() {
    return ByteText.bytes(code + "\n" + Escapes.escape(message));
  }
}
