package io.coppice.engine.scan;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Provider;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectFiles;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.object.ParallelRequests;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Opens parts in S3 for a reader that has no engine. Stateless. */
final class Buckets {
  /** The store cannot tell a reader why an object is missing. */
  static final String ADVICE =
      "the scan's plan may have been closed or lost its lease, so read the table again";

  private Buckets() {}

  /** The caller closes it. */
  static ObjectStore open(S3Endpoint bucket) {
    return S3Provider.load("reading " + bucket).objects(bucket, S3Retries.OF_DISKS);
  }

  /**
   * A directory for each part, which has that part.
   *
   * @param owned gets what has to be closed afterwards
   * @throws EngineException BAD_ARGUMENTS if a part is in none of the buckets
   */
  static Map<String, Disk> directories(
      Map<String, RemotePart> parts, List<S3Endpoint> buckets, List<AutoCloseable> owned)
      throws IOException {
    Map<String, ObjectStore> stores = new HashMap<>();
    for (S3Endpoint bucket : parts.isEmpty() ? List.<S3Endpoint>of() : buckets) {
      ObjectStore store = open(bucket);
      owned.add(store);
      stores.putIfAbsent(store.address(), store);
    }
    Map<String, Disk> directories = new HashMap<>();
    for (Map.Entry<String, List<String>> group :
        parts.keySet().stream()
            .collect(Collectors.groupingBy(name -> parts.get(name).bucket()))
            .entrySet()) {
      ObjectStore store = stores.get(group.getKey());
      if (store == null) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "part %s is in the bucket %s, and a serialized split carries no credentials;"
                + " pass the bucket and its credentials to Split.withBuckets. The buckets passed"
                + " so far are %s",
            group.getValue().get(0),
            group.getKey(),
            buckets);
      }
      ObjectFiles files = new ObjectFiles(store, ADVICE);
      try {
        ParallelRequests.map(
            store,
            group.getValue(),
            name -> files.add(name, parts.get(name).manifest(store).files()));
      } catch (EngineException e) {
        throw files.advised(e);
      }
      group.getValue().forEach(name -> directories.put(name, files));
    }
    return directories;
  }
}
