package io.coppice.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import java.nio.ByteBuffer;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Coppice runs in a JVM that does not open {@code java.nio}. Other tests run in one that does. */
class JvmOptionsTest {
  private static final Set<String> ARROWS_OWN_IPC =
      Set.of(
          "ArrowStreamReader",
          "ArrowFileReader",
          "ArrowStreamWriter",
          "ArrowFileWriter",
          "ReadChannel",
          "WriteChannel",
          "SeekableReadChannel");
  private static final Set<String> ADDRESS_METHODS =
      Set.of("nioBuffer", "directBuffer", "getByteBufferAddress");

  @Test
  void noCodeCallsWhatArrowCanDoOnlyWithAnOption() {
    noClasses()
        .that()
        .haveSimpleNameNotStartingWith("Copying")
        .should()
        .callCodeUnitWhere(describe("Arrow needs --add-opens", JvmOptionsTest::needsOption))
        .check(BuiltClasses.get());
  }

  private static boolean needsOption(JavaCall<?> call) {
    JavaClass owner = call.getTargetOwner();
    if (!owner.getPackageName().startsWith("org.apache.arrow")) {
      return false;
    }
    boolean takesBuffer =
        call.getTarget().getRawParameterTypes().stream()
            .anyMatch(type -> type.isEquivalentTo(ByteBuffer.class));
    return ADDRESS_METHODS.contains(call.getName())
        || (call.getName().equals("<init>") && ARROWS_OWN_IPC.contains(owner.getSimpleName()))
        || (takesBuffer
            && (owner.getSimpleName().equals("ArrowBuf")
                || owner.getSimpleName().endsWith("Vector")));
  }
}
