package io.coppice.base.seed;

import io.coppice.base.check.SmallThresholds;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Prints the command that replays a failed test. JUnit loads this listener as a service, and the
 * parent pom puts it on the test class path of every module.
 */
public final class ReplayListener implements TestExecutionListener {
  private TestPlan plan;

  /** The properties that the run began with; a test may set others for itself. */
  private Properties properties;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    this.plan = plan;
    properties = (Properties) System.getProperties().clone();
    ZoneAndLocale drawn = ZoneAndLocale.drawn();
    properties.setProperty("coppice.zone", drawn.zone().getID());
    properties.setProperty("coppice.locale", drawn.locale().toLanguageTag());
    Optional.ofNullable(Long.getLong("coppice.draw")).ifPresent(SmallThresholds::draw);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Optional<SmallThresholds> drawn = SmallThresholds.takeLast();
    if (result.getStatus() != TestExecutionResult.Status.FAILED) {
      return;
    }
    drawn.ifPresent(last -> System.out.println("Last drawn " + last));
    for (var at = Optional.of(test); at.isPresent(); at = plan.getParent(at.get())) {
      TestSource source = at.get().getSource().orElse(null);
      if (source instanceof MethodSource method) {
        print(method.getJavaClass(), "#" + method.getMethodName(), test);
        return;
      } else if (source instanceof ClassSource type) {
        print(type.getJavaClass(), "", test);
        return;
      }
    }
  }

  private void print(Class<?> type, String method, TestIdentifier failed) {
    Path testClasses = Path.of(type.getProtectionDomain().getCodeSource().getLocation().getPath());
    String module = testClasses.getParent().getParent().getFileName().toString();
    boolean hunt = failed.getTags().contains(TestTag.create("hunt"));
    System.out.println(
        "Replay: "
            + command(module, type.getName() + method, properties)
            + (hunt ? " -Dtest.excludedGroups=" : ""));
  }

  private static String command(String module, String test, Properties properties) {
    String options =
        properties.stringPropertyNames().stream()
            .filter(name -> name.startsWith("coppice."))
            .filter(
                name -> !List.of("coppice.root", "coppice.round", "coppice.seed").contains(name))
            .filter(name -> !properties.getProperty(name).isEmpty())
            .sorted()
            .map(name -> " " + quoted("-D" + name + "=" + properties.getProperty(name)))
            .collect(Collectors.joining());
    return ".ci/run test %s %s -Dcoppice.seed=%s%s"
        .formatted(module, quoted(test), Seeds.seed(), options);
  }

  private static String quoted(String word) {
    return word.matches("[\\w.=/,-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
