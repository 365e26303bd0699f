package io.coppice.s3;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * The keys of one bucket. They can be replaced while requests are under way. Thread-safe.
 *
 * <p>It is not {@code AutoCloseable}, because the SDK would close it with the client of a region.
 */
final class S3Keys implements AwsCredentialsProvider {
  /** Requests that are under way may still be signed with earlier keys. */
  private static final int MAX_SECRETS = 12;

  @GuardedBy("this")
  private S3Endpoint endpoint;

  @GuardedBy("this")
  private Optional<AwsCredentialsProvider> provider = Optional.empty();

  @GuardedBy("this")
  private final List<SdkAutoCloseable> owned = new ArrayList<>();

  /** In the order of their last use. */
  @GuardedBy("this")
  private final Set<String> secrets = new LinkedHashSet<>();

  S3Keys(S3Endpoint endpoint) {
    this.endpoint = endpoint;
  }

  /** Refuses keys that no header can hold. The JDK would refuse them too, and quote them. */
  static void check(S3Endpoint endpoint) {
    if (hasControlCharacter(endpoint.accessKey() + endpoint.sessionToken())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the access key or session token for %s has a control character; look for a line"
              + " break or a tab that was copied with it",
          endpoint);
    }
  }

  private static boolean hasControlCharacter(String text) {
    return text.chars().anyMatch(Character::isISOControl);
  }

  /** Later requests use the keys of another endpoint. */
  synchronized void replace(S3Endpoint next) {
    release();
    endpoint = next;
  }

  /** Forgets the keys of a provider, so that it is asked again; false if the keys are given. */
  synchronized boolean renew() {
    release();
    return endpoint.credentials().isPresent();
  }

  private synchronized AwsCredentialsProvider provider() {
    if (provider.isEmpty()) {
      provider = Optional.of(KeyProviders.open(endpoint, owned));
    }
    return provider.get();
  }

  @Override
  public AwsCredentials resolveCredentials() {
    AwsCredentials keys;
    try {
      keys = provider().resolveCredentials();
    } catch (RuntimeException e) {
      // The cause is left out, so that a provider's failure is not taken for the store's answer.
      throw SdkClientException.create(
          "can't get the keys from %s: %s%s"
              .formatted(
                  source(),
                  e.getMessage(),
                  e.getCause() == null ? "" : " (" + e.getCause().getMessage() + ")"));
    }
    remember(keys);
    return keys;
  }

  private synchronized String source() {
    return endpoint.credentials().map(Object::toString).orElse("the configuration");
  }

  private synchronized void remember(AwsCredentials keys) {
    String token = keys instanceof AwsSessionCredentials session ? session.sessionToken() : null;
    Stream.of(keys.accessKeyId(), keys.secretAccessKey(), token)
        .filter(secret -> secret != null && !secret.isBlank())
        .toList()
        .forEach(this::remember);
  }

  private synchronized void remember(String secret) {
    secrets.remove(secret);
    secrets.add(secret);
    if (secrets.size() > MAX_SECRETS) {
      secrets.remove(secrets.iterator().next());
    }
  }

  /** A text without the keys. Some stores repeat the access key or the token in their errors. */
  synchronized String hide(String text) {
    String hidden = text;
    for (String secret :
        secrets.stream().sorted(Comparator.comparingInt(String::length).reversed()).toList()) {
      hidden = hidden.replaceAll("(?<!\\w)" + Pattern.quote(secret) + "(?!\\w)", "[HIDDEN]");
    }
    return hidden;
  }

  /** Closes the provider. */
  synchronized void release() {
    owned.forEach(SdkAutoCloseable::close);
    owned.clear();
    provider = Optional.empty();
  }
}
