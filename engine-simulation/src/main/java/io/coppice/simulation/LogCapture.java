package io.coppice.simulation;

import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Takes what engines log away from the console, until it is closed. One at a time in a JVM. */
final class LogCapture extends Handler {
  private final Logger logger = Logger.getLogger("io.coppice");
  private final Level levelBefore = logger.getLevel();
  private final Consumer<String> lines;

  LogCapture(Consumer<String> lines) {
    this.lines = lines;
    setFormatter(new SimpleFormatter());
    logger.setUseParentHandlers(false);
    logger.setLevel(Level.ALL);
    logger.addHandler(this);
  }

  @Override
  public void publish(LogRecord line) {
    lines.accept(
        line.getLevel()
            + " "
            + getFormatter().formatMessage(line)
            + (line.getThrown() == null ? "" : ": " + line.getThrown()));
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
    logger.setLevel(levelBefore);
    logger.setUseParentHandlers(true);
  }
}
