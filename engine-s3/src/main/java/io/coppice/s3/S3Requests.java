package io.coppice.s3;

import io.coppice.backup.store.S3Retries;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;

/**
 * Sends the requests of one store, and repeats those that may succeed later. Each attempt runs on a
 * thread of its own, because a blocked write to a socket has no timeout and ignores cancellation.
 *
 * <p>A request that begins after its statement was cancelled is taken for the cleanup. It is sent,
 * but has only a short time. Thread-safe.
 */
final class S3Requests implements AutoCloseable {
  static final long POLL_MILLIS = 50;

  private static final long CLEANUP_NANOS = Duration.ofSeconds(10).toNanos();

  /** A cancelled write may still be carried out. The cleanup should come after it. */
  private static final long GRACE_NANOS = Duration.ofSeconds(2).toNanos();

  private static final long SHUTDOWN_NANOS = Duration.ofSeconds(5).toNanos();

  /** For an address that has never answered, and other failures that are likely to last. */
  private static final int FEW_RETRIES = 10;

  private static final ThreadLocal<Attempt> RUNNING = new ThreadLocal<>();
  private static final double JITTER = 0.1;
  private static final Set<Integer> TRANSIENT_STATUSES = Set.of(408, 429, 500, 502, 503, 504);
  private static final Set<String> TRANSIENT_CODES =
      Set.of(
          "InternalError",
          "SlowDown",
          "ServiceUnavailable",
          "RequestTimeout",
          "OperationAborted",
          "ConditionalRequestConflict");

  private final TimeSource time = TimeSource.system();
  private final SdkHttpClient connections;
  private final S3Retries retries;
  private final ExecutorService threads =
      Executors.newCachedThreadPool(
          task -> {
            Thread thread = new Thread(task, "coppice-s3");
            thread.setDaemon(true);
            return thread;
          });
  private volatile boolean answered;
  private volatile boolean stopped;

  /** When a request last succeeded, or retries were stopped. */
  private volatile long heardNanos;

  private volatile Optional<String> trouble = Optional.empty();

  S3Requests(SdkHttpClient connections, S3Retries retries) {
    this.connections = connections;
    this.retries = retries;
  }

  /** The threads, which also send the parts of uploads. */
  Executor executor() {
    return task -> {
      try {
        threads.execute(task);
      } catch (RejectedExecutionException closed) {
        task.run(); // its requests fail at once
      }
    };
  }

  /** The failure of the last attempt, unless the store has answered since. */
  Optional<String> trouble() {
    return trouble;
  }

  /** From now on requests fail once the store has answered none for a few seconds. */
  void stopRetrying() {
    if (!stopped) {
      heardNanos = time.monotonicNanos();
      stopped = true;
    }
  }

  /** The HTTP client for the SDK. It lets the waiting thread watch and abort each request. */
  SdkHttpClient http() {
    return new SdkHttpClient() {
      @Override
      public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return RUNNING.get().prepare(request);
      }

      @Override
      public void close() {}
    };
  }

  /**
   * Sends a request until it succeeds or fails for good.
   *
   * @throws SdkException of the last attempt
   * @throws EngineException if the statement is cancelled meanwhile
   */
  <T> T send(Supplier<T> request) {
    return send(new Call(GRACE_NANOS), request);
  }

  /** As {@link #send}, for a request that changes nothing, and so ends with its statement. */
  <T> T read(Supplier<T> request) {
    Cancellation.current().check();
    return send(new Call(0), request);
  }

  private <T> T send(Call call, Supplier<T> request) {
    for (int failures = 1; ; failures++) {
      try {
        T result = call.attempt(request);
        answered = true;
        trouble = Optional.empty();
        heardNanos = time.monotonicNanos();
        return result;
      } catch (SdkException e) {
        if (e instanceof AwsServiceException) {
          answered = true;
        }
        long allowed = allowedRetries(e);
        if (!(e instanceof AwsServiceException refusal) || isTransient(refusal)) {
          trouble = Optional.of(String.valueOf(e.getMessage()));
        } else {
          trouble = Optional.empty();
        }
        if (failures > allowed || !call.pause(failures)) {
          throw e;
        }
      }
    }
  }

  /** Waits before a broken download goes on; false if it has failed too often in a row. */
  boolean awaitRetry(int failures) {
    checkCancellation();
    return failures <= retries.count() && new Call(0).pause(failures);
  }

  private long allowedRetries(SdkException e) {
    long few = Math.min(retries.count(), FEW_RETRIES);
    if (e instanceof AwsServiceException refusal) {
      if (isTransient(refusal)) {
        return retries.count();
      }
      return refusal.isClockSkewException() ? Math.min(few, 1) : 0; // the SDK has set its clock
    }
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException && answered) {
        return retries.count();
      }
    }
    return few;
  }

  private static boolean isTransient(AwsServiceException refusal) {
    return TRANSIENT_STATUSES.contains(refusal.statusCode())
        || refusal.isThrottlingException()
        || TRANSIENT_CODES.contains(S3Object.code(refusal));
  }

  private static boolean isCancelled() {
    return Cancellation.current().ended() || Thread.currentThread().isInterrupted();
  }

  /** Throws if this thread's statement has ended, or the thread is interrupted. */
  static void checkCancellation() {
    Cancellation.current().check();
    if (Thread.currentThread().isInterrupted()) {
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "the thread was interrupted during a request to the object store");
    }
  }

  /** Waits a moment for work to end, also on an interrupted thread, which stays interrupted. */
  static boolean poll(Future<?> work, long millis) {
    boolean interrupted = Thread.interrupted();
    try {
      work.get(millis, TimeUnit.MILLISECONDS);
      return true;
    } catch (InterruptedException e) {
      interrupted = true;
      return false;
    } catch (ExecutionException | TimeoutException e) {
      return work.isDone();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The result of work that has ended, or what it has thrown. */
  static <T> T result(CompletableFuture<T> work) {
    try {
      return work.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  @Override
  public void close() {
    heardNanos = time.monotonicNanos() - SHUTDOWN_NANOS;
    stopped = true;
    threads.shutdown();
    connections.close();
  }

  /** The attempts of one request, as the waiting thread sees them. */
  private final class Call {
    private final boolean cleanup = isCancelled();
    private final long startNanos = time.monotonicNanos();

    private final long graceNanos;

    Call(long graceNanos) {
      this.graceNanos = graceNanos;
    }

    private boolean isLate() {
      long nowNanos = time.monotonicNanos();
      return (cleanup && nowNanos - startNanos > CLEANUP_NANOS)
          || (stopped
              && nowNanos - heardNanos > SHUTDOWN_NANOS
              && (trouble.isPresent() || nowNanos - startNanos > SHUTDOWN_NANOS));
    }

    <T> T attempt(Supplier<T> request) {
      Attempt attempt = new Attempt();
      CompletableFuture<T> work;
      try {
        work = CompletableFuture.supplyAsync(() -> attempt.run(request), threads);
      } catch (RejectedExecutionException e) {
        throw new EngineException(
            ErrorCode.S3_ERROR,
            "can't send a request to the object store: its S3 client is already closed; open the engine or the store again",
            e);
      }
      long wantedNanos = startNanos;
      while (!poll(work, POLL_MILLIS)) {
        long nowNanos = time.monotonicNanos();
        if (cleanup || !isCancelled()) {
          wantedNanos = nowNanos;
        } else if (nowNanos - wantedNanos > graceNanos) {
          attempt.abort();
          checkCancellation();
        }
        boolean late = isLate();
        if (late || attempt.isStalled(nowNanos)) {
          attempt.abort();
          String why =
              late
                  ? "the store did not answer in time"
                  : "the store took no bytes for s3_request_timeout_ms, %s ms"
                      .formatted(retries.idleTimeout().toMillis());
          throw SdkClientException.create(why, new SocketTimeoutException(why));
        }
      }
      return result(work);
    }

    /** Waits before the next attempt; false if there is no time for one. */
    boolean pause(int failures) {
      double nanos =
          retries.backoff().after(failures).toNanos()
              * (1 + JITTER * ThreadLocalRandom.current().nextDouble());
      long untilNanos = time.monotonicNanos() + (long) nanos;
      CompletableFuture<Void> never = new CompletableFuture<>();
      long leftMillis;
      do {
        if (!cleanup) {
          checkCancellation();
        }
        leftMillis = (untilNanos - time.monotonicNanos()) / 1_000_000;
        poll(never, Math.min(POLL_MILLIS, leftMillis));
      } while (leftMillis > POLL_MILLIS && !isLate());
      return !isLate();
    }
  }

  /** One HTTP exchange. The socket's own timeout bounds its reads, and this its writes. */
  private final class Attempt {
    private volatile Optional<ExecutableHttpRequest> exchange = Optional.empty();
    private volatile boolean aborted;
    private volatile boolean writing;
    private volatile long progressNanos;

    <T> T run(Supplier<T> request) {
      RUNNING.set(this);
      try {
        return request.get();
      } finally {
        RUNNING.remove();
      }
    }

    ExecutableHttpRequest prepare(HttpExecuteRequest request) {
      HttpExecuteRequest.Builder watched =
          HttpExecuteRequest.builder().request(request.httpRequest());
      request
          .contentStreamProvider()
          .ifPresent(body -> watched.contentStreamProvider(() -> new Body(body.newStream())));
      exchange =
          Optional.of(
              new WholeReply(request.httpRequest(), connections.prepareRequest(watched.build())));
      if (aborted) {
        throw SdkClientException.create("the request was given up");
      }
      return exchange.get();
    }

    boolean isStalled(long nowNanos) {
      return writing
          && !retries.idleTimeout().isZero()
          && nowNanos - progressNanos > retries.idleTimeout().toNanos();
    }

    /** On another thread, because closing a TLS socket waits for a blocked write. */
    void abort() {
      aborted = true;
      exchange.ifPresent(request -> executor().execute(request::abort));
    }

    /** The HTTP client reads the next bytes when it has written the last. */
    private final class Body extends FilterInputStream {
      Body(InputStream in) {
        super(in);
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        if (aborted) {
          throw new IOException("the request was given up");
        }
        int count = super.read(bytes, offset, length);
        progressNanos = time.monotonicNanos();
        writing = count >= 0;
        return count;
      }
    }
  }
}
