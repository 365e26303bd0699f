package io.coppice.base.bytes;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/** The modules of the JDK that a program on the module path must ask for. Stateless. */
public final class RequiredModules {
  private RequiredModules() {}

  /** An entry point calls this first, because many classes cannot be loaded without them. */
  public static void check() {
    if (ModuleLayer.boot().findModule("jdk.unsupported").isEmpty()) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "Coppice needs the module jdk.unsupported; add 'requires jdk.unsupported;' to your module-info.java");
    }
  }
}
