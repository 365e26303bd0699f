package io.coppice.keeper;

import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Silences the keeper's log during tests that provoke thousands of warnings. */
final class QuietLog implements BeforeAllCallback, AfterAllCallback {
  private static final Logger KEEPER = Logger.getLogger("io.coppice.keeper");

  @Override
  public void beforeAll(ExtensionContext context) {
    KEEPER.setLevel(Level.OFF);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    KEEPER.setLevel(null);
  }
}
