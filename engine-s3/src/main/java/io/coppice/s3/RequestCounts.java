package io.coppice.s3;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.interceptor.SdkExecutionAttribute;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;

/** Counts the requests to one bucket, under the names of ClickHouse's events. Thread-safe. */
final class RequestCounts implements ExecutionInterceptor {
  private final Map<String, Long> events = new ConcurrentHashMap<>();

  @Override
  public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes of) {
    String operation = of.getAttribute(SdkExecutionAttribute.OPERATION_NAME);
    events.merge("DiskS3" + operation.replace("V2", ""), 1L, Long::sum);
  }

  @Override
  public void onExecutionFailure(Context.FailedExecution context, ExecutionAttributes of) {
    if (context.request() instanceof GetObjectRequest) {
      events.merge("ReadBufferFromS3RequestsErrors", 1L, Long::sum);
    }
  }

  void noteRead(long sizeBytes, long nanos) {
    events.merge("ReadBufferFromS3Bytes", sizeBytes, Long::sum);
    events.merge("ReadBufferFromS3Microseconds", nanos / 1000, Long::sum);
  }

  Map<String, Long> events() {
    return Map.copyOf(events);
  }
}
