package io.coppice.spark;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.scheduler.ExternalClusterManager;
import org.apache.spark.scheduler.SchedulerBackend;
import org.apache.spark.scheduler.TaskScheduler;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;

/**
 * A cluster whose executor processes the test starts. Spark's own local cluster would need an
 * installation, and opens web pages.
 */
public final class OwnExecutors implements ExternalClusterManager {
  static final String MASTER = "own-executors";

  @Override
  public boolean canCreate(String master) {
    return master.equals(MASTER);
  }

  @Override
  public TaskScheduler createTaskScheduler(SparkContext context, String master) {
    return new TaskSchedulerImpl(context);
  }

  @Override
  public SchedulerBackend createSchedulerBackend(
      SparkContext context, String master, TaskScheduler scheduler) {
    return new CoarseGrainedSchedulerBackend((TaskSchedulerImpl) scheduler, context.env().rpcEnv());
  }

  @Override
  public void initialize(TaskScheduler scheduler, SchedulerBackend backend) {
    ((TaskSchedulerImpl) scheduler).initialize(backend);
  }

  /** Whether the running attempt of a write has finished a part. */
  static boolean hasPart(String staging) {
    String attempt = TaskContext.getPartitionId() + "-" + TaskContext.get().taskAttemptId();
    return Sparks.names(Path.of(staging)).stream()
        .map(job -> Path.of(staging, job, attempt))
        .filter(Files::isDirectory)
        .anyMatch(own -> Sparks.names(own).stream().anyMatch(name -> name.startsWith("all_")));
  }

  /** Starts an executor with one core. The caller ends it. */
  static Process start(SparkContext context, int id, Path directory) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(
        List.of(
            "-Djava.io.tmpdir=" + directory,
            "-cp",
            System.getProperty("java.class.path"),
            "org.apache.spark.executor.CoarseGrainedExecutorBackend",
            "--driver-url",
            "spark://CoarseGrainedScheduler@127.0.0.1:" + context.conf().get("spark.driver.port"),
            "--executor-id",
            Integer.toString(id),
            "--hostname",
            "127.0.0.1",
            "--bind-address",
            "127.0.0.1",
            "--cores",
            "1",
            "--app-id",
            context.applicationId()));
    ProcessBuilder process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("executor" + id + ".log").toFile());
    process.environment().put("SPARK_LOCAL_IP", "127.0.0.1");
    return process.start();
  }
}
