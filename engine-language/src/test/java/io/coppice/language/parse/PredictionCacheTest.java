package io.coppice.language.parse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

class PredictionCacheTest {
  /** ANTLR's static cache kept what such text had added, until the heap was full. */
  @Test
  void deeplyNestedTextLeavesNoMemoryBehind() {
    WeakReference<PredictionCache> filled = new WeakReference<>(PredictionCache.current());

    assertThatThrownBy(() -> Parser.expression("EXISTS(SELECT ".repeat(20_000)))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_DEEP_RECURSION));

    System.gc();
    assertThat(filled.get()).isNull();
    assertThat(Parser.expression("f(a,b)").text()).isEqualTo("f(a, b)");
  }

  @Test
  void longTextThatIsNotDeepIsRead() {
    String list = "f(a, [1, 2]) + 1, ".repeat(3000);

    assertThat(Parser.expression("EXISTS(SELECT " + list + "last)").text()).contains("last");
  }
}
