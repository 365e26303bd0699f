package io.coppice.s3;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Error;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A bucket, the client that reaches it, and what is known about its store. Thread-safe. */
final class S3Bucket {
  /** The most keys of one listing or deletion. */
  static final int PAGE = 1000;

  private static final int BAD_REQUEST = 400;

  /** Requests that some stores lack. */
  enum Feature {
    CONDITIONAL_WRITES,
    BATCH_DELETES,
    COPIES,
    PART_COPIES
  }

  private final String url;
  private final S3Address address;
  private final S3Requests requests;
  private final S3Clients clients;
  private final Set<Feature> lacking = ConcurrentHashMap.newKeySet();

  /** Whether a request has succeeded, which shows that the region is right. */
  private volatile boolean located;

  private volatile boolean refusesWrites;

  S3Bucket(S3Endpoint endpoint, S3Address address, S3Requests requests) {
    this.url = endpoint.url();
    this.address = address;
    this.requests = requests;
    this.clients = new S3Clients(endpoint, address, requests.http());
  }

  RequestCounts counts() {
    return clients.counts();
  }

  /** The URL of the endpoint. */
  String url() {
    return url;
  }

  String name() {
    return address.bucket();
  }

  S3Requests requests() {
    return requests;
  }

  /** See {@link S3Clients#reconfigure}. */
  void reconfigure(S3Endpoint next) {
    located = false;
    clients.reconfigure(next);
  }

  /** Whether a feature is worth a try. */
  boolean mayHave(Feature feature) {
    return !lacking.contains(feature);
  }

  /** Does without a feature from now on. */
  void lacks(Feature feature) {
    if (lacking.add(feature)) {
      System.getLogger(S3Bucket.class.getName())
          .log(
              System.Logger.Level.INFO,
              "the store of {0} has no {1}, so they are not used",
              url,
              feature.name().toLowerCase(Locale.ROOT).replace('_', ' '));
    }
  }

  /** Whether the store has answered the last upload with an error. */
  boolean refusesWrites() {
    return refusesWrites;
  }

  void noteWrite(boolean refused) {
    refusesWrites = refused;
  }

  /** See {@link S3Requests#send}. */
  <T> T send(Function<S3Client, T> request) {
    return withRecovery(() -> requests.send(() -> request.apply(clients.target().client())));
  }

  /** See {@link S3Requests#read}. */
  <T> T read(Function<S3Client, T> request) {
    return withRecovery(() -> requests.read(() -> request.apply(clients.target().client())));
  }

  /** Makes a call, and once more if its refusal has led to another region or to new keys. */
  private <T> T withRecovery(Supplier<T> call) {
    S3Clients.Target used = clients.target();
    T result;
    try {
      result = call.get();
    } catch (S3Exception e) {
      S3Clients.regionIn(e)
          .or(() -> e.statusCode() == BAD_REQUEST && !located ? askForRegion() : Optional.empty())
          .ifPresent(clients::follow);
      if (clients.target().equals(used) && !(mayBeExpired(e) && clients.keys().renew())) {
        throw e;
      }
      result = call.get();
    }
    located = true;
    return result;
  }

  private static boolean mayBeExpired(S3Exception refusal) {
    String code = S3Object.code(refusal);
    return code.matches("ExpiredToken|TokenRefreshRequired|InvalidToken|InvalidAccessKeyId")
        || (code.isEmpty() && refusal.statusCode() == BAD_REQUEST);
  }

  /** The refusal of a HEAD or a large PUT has no body, where a store may name its region. */
  private Optional<String> askForRegion() {
    String key = (address.directory() + "/no-such-object").replaceAll("^/|/(?=/)", "");
    try {
      requests
          .send(() -> clients.target().client().getObject(get -> get.bucket(name()).key(key)))
          .abort();
      return Optional.empty();
    } catch (S3Exception e) {
      return S3Clients.regionIn(e);
    }
  }

  /**
   * Passes the objects below a prefix, page by page. Any page may be empty.
   *
   * @param more says whether to go on
   * @return whether the last page was reached
   */
  boolean list(
      S3Object prefix, Predicate<List<software.amazon.awssdk.services.s3.model.S3Object>> more) {
    return list(prefix, request -> {}, more);
  }

  /** The same with further options for each request. */
  boolean list(
      S3Object prefix,
      Consumer<ListObjectsV2Request.Builder> options,
      Predicate<List<software.amazon.awssdk.services.s3.model.S3Object>> more) {
    return pages(prefix, options, page -> more.test(page.contents()));
  }

  /** The same with the whole reply to each request. */
  boolean pages(
      S3Object prefix,
      Consumer<ListObjectsV2Request.Builder> options,
      Predicate<ListObjectsV2Response> more) {
    Set<String> tokens = new HashSet<>();
    String token = null;
    while (true) {
      ListObjectsV2Response page = page(prefix, options, token);
      if (page.isTruncated() == null
          && page.name() == null
          && page.keyCount() == null
          && page.contents().isEmpty()) {
        throw EngineException.of(
            ErrorCode.S3_ERROR,
            "can't list %s: the store's reply is not a listing; check that the URL is that of an S3 bucket",
            prefix.url());
      }
      if (!more.test(
          page.toBuilder()
              .contents(
                  page.contents().stream()
                      .filter(one -> one.key().startsWith(prefix.key()))
                      .toList())
              .build())) {
        return false;
      }
      if (!Boolean.TRUE.equals(page.isTruncated())) {
        return true;
      }
      token = page.nextContinuationToken();
      if (token == null || !tokens.add(token)) {
        throw EngineException.of(
            ErrorCode.S3_ERROR,
            "can't list %s: the store cut the listing short, and gave no new continuation token; try again, and check that the store supports ListObjectsV2",
            prefix.url());
      }
    }
  }

  private ListObjectsV2Response page(
      S3Object prefix, Consumer<ListObjectsV2Request.Builder> options, String token) {
    try {
      return send(
          s3 ->
              s3.listObjectsV2(
                  request ->
                      request
                          .bucket(name())
                          .prefix(prefix.key())
                          .maxKeys(PAGE)
                          .continuationToken(token)
                          .applyMutation(options)));
    } catch (SdkException e) {
      throw prefix.failed("list", e);
    }
  }

  /** Deletes up to a page of objects with one request, and returns the keys that are left. */
  List<String> deleteTogether(List<String> keys, Function<String, S3Object> object) {
    if (keys.isEmpty() || !mayHave(Feature.BATCH_DELETES)) {
      return keys;
    }
    List<ObjectIdentifier> objects =
        keys.stream().map(key -> ObjectIdentifier.builder().key(key).build()).toList();
    try {
      return send(
              s3 ->
                  s3.deleteObjects(
                      request -> request.bucket(name()).delete(all -> all.objects(objects))))
          .errors()
          .stream()
          .filter(error -> !S3Object.NO_SUCH_KEY.equals(error.code()))
          .map(S3Error::key)
          .toList();
    } catch (SdkException e) {
      if (S3Object.isUnsupported(e)) {
        lacks(Feature.BATCH_DELETES);
      } else if (S3Object.status(e) != BAD_REQUEST) { // some stores refuse only the checksum
        throw object.apply(keys.get(0)).failed("delete", e);
      }
      return keys;
    }
  }

  void close() {
    clients.close();
    requests.close();
  }

  /** See {@link S3Keys#hide}. */
  String hideKeys(String text) {
    return clients.keys().hide(text);
  }
}
