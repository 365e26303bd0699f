package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Each class that makes a thread lets it outlive errors, or is known not to need that. */
class LastingThreadsTest {
  /** Their threads do one job, or belong to a pool that replaces them, or report their own end. */
  private static final String EXEMPT =
      """
      Appender ClassPreloading EngineResources HeldPlan Keeper Node RunningServers S3Requests
      ConnectionExchange SharedEngine Shutdown Temporary WarmUp ZooKeeperSession
      """;

  @Test
  void noThreadOrPeriodicTaskEndsAtAnError() {
    Set<String> unguarded = new TreeSet<>();
    for (JavaClass type : BuiltClasses.get()) {
      if (type.getPackageName().matches(".*\\.(bench|cli|fixtures|examples|simulation)\\b.*")) {
        continue;
      }
      List<String> calls =
          type.getAccessesFromSelf().stream()
              .map(access -> access.getTargetOwner().getSimpleName() + "." + access.getName())
              .toList();
      assertThat(calls)
          .as("%s should use Periodic", type.getName())
          .noneMatch(
              call ->
                  call.endsWith(".scheduleAtFixedRate")
                      || call.endsWith(".scheduleWithFixedDelay"));
      if ((calls.contains("Thread.<init>") || calls.contains("Thread.start"))
          && !calls.contains("Lasting.loop")) {
        unguarded.add(type.getName().replaceAll(".*\\.|\\$.*", ""));
      }
    }
    assertThat(unguarded)
        .as("run the thread's body in Lasting.loop, or add its class to EXEMPT")
        .isNotEmpty()
        .isSubsetOf(EXEMPT.split("\\s+"));
  }
}
