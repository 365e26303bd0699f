package io.coppice.base.seed;

import java.lang.reflect.AnnotatedElement;
import java.util.HashMap;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Runs tests under the drawn {@link ZoneAndLocale}, or under their {@link FixedZone} and {@link
 * FixedLocale}. It restores the defaults after each test and class, so a test may set others. JUnit
 * loads this listener as a service, like {@link ReplayListener}.
 */
public final class ZoneAndLocaleListener implements TestExecutionListener {
  /** Drawn here, so that a wrong property fails the run. JUnit only logs a callback's failure. */
  private final ZoneAndLocale drawn = ZoneAndLocale.drawn();

  private final Map<TestIdentifier, ZoneAndLocale> beforeTests = new HashMap<>();
  private ZoneAndLocale beforePlan;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    beforePlan = ZoneAndLocale.current();
    drawn.makeDefault();
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    beforePlan.makeDefault();
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    beforeTests.put(test, ZoneAndLocale.current());
    TestSource source = test.getSource().orElse(null);
    if (source instanceof MethodSource method) {
      applyAnnotations(method.getJavaMethod());
    } else if (source instanceof ClassSource type) {
      applyAnnotations(type.getJavaClass());
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    beforeTests.remove(test).makeDefault();
  }

  private static void applyAnnotations(AnnotatedElement element) {
    FixedZone zone = element.getAnnotation(FixedZone.class);
    FixedLocale locale = element.getAnnotation(FixedLocale.class);
    ZoneAndLocale current = ZoneAndLocale.current();
    new ZoneAndLocale(
            zone == null ? current.zone() : ZoneAndLocale.zone(zone.id()),
            locale == null ? current.locale() : ZoneAndLocale.locale(locale.tag()))
        .makeDefault();
  }
}
