package io.coppice.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.coppice.backup.store.S3Credentials;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.time.TimeSource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkSystemSetting;

/**
 * The providers of keys. Each is given its file, or the address of a mock on loopback, so none can
 * reach a real service. The provider of the environment is only chosen here, and never built.
 */
@Timeout(120)
class S3KeysTest {
  private static final String ROLES = "/latest/meta-data/iam/security-credentials/";

  @TempDir Path directory;
  private FaultyS3 store;
  private HttpServer issuer;

  /** The access key and the token of each request to the store. */
  private final List<String> signed = new CopyOnWriteArrayList<>();

  private final List<String> asked = new CopyOnWriteArrayList<>();
  private final AtomicInteger issued = new AtomicInteger();
  private volatile Duration lifetime = Duration.ofHours(6);
  private volatile boolean refusing;

  @BeforeEach
  void start() throws IOException {
    store = new FaultyS3();
    store.fault =
        request -> {
          String key = request.header("Authorization").replaceFirst(".*Credential=([^/]*).*", "$1");
          signed.add((key + " " + request.header("x-amz-security-token")).strip());
          return false;
        };
    issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    issuer.createContext("/", this::issue);
    issuer.start();
  }

  @AfterEach
  void stop() {
    issuer.stop(0);
    store.close();
  }

  private String issuerUrl() {
    return "http://127.0.0.1:" + issuer.getAddress().getPort();
  }

  private S3Credentials instanceRole() {
    assumeFalse(
        SdkSystemSetting.AWS_EC2_METADATA_DISABLED.getBooleanValueOrThrow(),
        "this machine switches off the provider of an instance's role, also for a mock");
    return new S3Credentials.InstanceRole(issuerUrl());
  }

  private void issue(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      asked.add(path + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
      String reply =
          switch (path) {
            case "/latest/api/token" -> "made-up-session";
            case ROLES -> "role";
            case "/" ->
                keys(
                    """
                    <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                    <AccessKeyId>key%s</AccessKeyId><SecretAccessKey>made-up</SecretAccessKey>
                    <SessionToken>token%1$s</SessionToken><Expiration>%s</Expiration>
                    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""");
            default ->
                keys(
                    """
                    {"AccessKeyId": "key%s", "SecretAccessKey": "made-up", "Token": "token%1$s", "Expiration": "%s"}""");
          };
      exchange.sendResponseHeaders(refusing ? 403 : 200, reply.length());
      exchange.getResponseBody().write(reply.getBytes(UTF_8));
    }
  }

  private String keys(String form) {
    return form.formatted(
        issued.incrementAndGet(),
        Instant.ofEpochSecond(TimeSource.system().wallMillis() / 1000).plus(lifetime));
  }

  private static ObjectStore open(S3Endpoint endpoint) {
    S3Retries usual = S3Retries.OF_DISKS;
    return new AwsS3Provider()
        .objects(endpoint, new S3Retries(0, usual.backoff(), usual.idleTimeout()));
  }

  private ObjectStore open(S3Credentials credentials) {
    return open(S3Endpoint.of(store.url(""), credentials));
  }

  private S3Endpoint given(String key) {
    return new S3Endpoint(store.url(""), key, "made-up", "");
  }

  private String signatureOfNextRequest(ObjectStore objects) throws IOException {
    objects.write("key" + signed.size(), new byte[1]);
    return signed.get(signed.size() - 1);
  }

  private void expire(String token) {
    FaultyS3.Fault before = store.fault;
    store.fault =
        request ->
            request.header("x-amz-security-token").equals(token)
                ? request.refuse(400, "ExpiredToken")
                : before.answer(request);
  }

  /** Regression: the token of temporary keys was never sent, and keys needed a restart. */
  @Test
  void givenKeysHaveTheirTokenAndCanBeReplaced() throws IOException {
    try (ObjectStore objects = open(given("old").withSessionToken("old-token"))) {
      assertThat(signatureOfNextRequest(objects)).isEqualTo("old old-token");
      Runnable change = new AwsS3Provider().prepareKeys(objects, given("new"));
      assertThat(signatureOfNextRequest(objects)).isEqualTo("old old-token");
      change.run();
      assertThat(signatureOfNextRequest(objects)).isEqualTo("new");
      new AwsS3Provider().prepareKeys(objects, new S3Endpoint(store.url(""), "", "", "")).run();
      assertThat(signatureOfNextRequest(objects)).isEmpty();

      store.fault = request -> request.refuse(400, "ExpiredToken old-token");
      assertThatThrownBy(() -> objects.readAll("any", 1))
          .hasMessageContaining("ExpiredToken [HIDDEN]");
      assertThatThrownBy(
              () -> new AwsS3Provider().prepareKeys(objects, given("a").withSessionToken("b\nc")))
          .hasMessageContaining("control character");
    }
  }

  @Test
  void aProfileIsReadFromItsFile() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("profiles"),
            """
            [default]
            aws_access_key_id = other
            aws_secret_access_key = made-up
            [tables]
            aws_access_key_id = chosen
            aws_secret_access_key = made-up
            aws_session_token = its-token
            """);
    try (ObjectStore objects = open(new S3Credentials.Profile("tables", file.toString()));
        ObjectStore absent = open(new S3Credentials.Profile("absent", file.toString()))) {
      assertThatThrownBy(() -> signatureOfNextRequest(absent))
          .hasMessageContainingAll("can't get the keys", "absent")
          .hasMessageNotContaining("made-up");
      assertThat(signed).isEmpty();
      assertThat(signatureOfNextRequest(objects)).isEqualTo("chosen its-token");

      Files.writeString(file, Files.readString(file).replace("its-token", "next-token"));
      expire("its-token");
      assertThat(signatureOfNextRequest(objects)).isEqualTo("chosen next-token");
    }
  }

  @Test
  void theRoleOfAnInstanceIsAskedAtTheFirstRequestAndAfterARefusal() throws IOException {
    try (ObjectStore objects = open(instanceRole())) {
      assertThat(asked).isEmpty();
      assertThat(signatureOfNextRequest(objects)).isEqualTo("key1 token1");
      assertThat(signatureOfNextRequest(objects)).isEqualTo("key1 token1");
      assertThat(asked).containsExactly("/latest/api/token", ROLES, ROLES + "role");
      expire("token1");
      assertThat(signatureOfNextRequest(objects)).isEqualTo("key2 token2");
    }
  }

  @Test
  @Tag("extended")
  void keysThatExpireDuringAnUploadInPartsAreRenewed() throws IOException {
    byte[] bytes = new byte[26 << 20];
    bytes[bytes.length - 1] = 1;
    FaultyS3.Fault before = store.fault;
    store.fault =
        request ->
            request.query().containsKey("partNumber")
                    && request.header("x-amz-security-token").equals("token1")
                ? request.refuse(400, "ExpiredToken")
                : before.answer(request);
    Path file = Files.writeString(directory.resolve("token"), "identity");
    try (ObjectStore objects =
        open(new S3Credentials.WebIdentity("made-up-role", file.toString(), issuerUrl()))) {
      objects.write("large", bytes);
    }
    assertThat(issued).hasValueGreaterThan(1);
    assertThat(Arrays.equals(store.objects.get("large"), bytes)).isTrue();
  }

  @Test
  @Tag("extended")
  void aProviderThatFailsIsNamedAndAskedAgain() throws IOException {
    refusing = true;
    try (ObjectStore objects = open(instanceRole())) {
      assertThatThrownBy(() -> signatureOfNextRequest(objects))
          .hasMessageContaining("can't get the keys from InstanceRole");
      assertThat(objects.trouble()).isPresent();
      assertThat(signed).as("unsigned requests").isEmpty();
      refusing = false;
      assertThat(signatureOfNextRequest(objects)).isEqualTo("key1 token1");
    }
  }

  @Test
  void theKeysOfAContainerAreRenewedBeforeTheyExpire() throws IOException {
    lifetime = Duration.ofSeconds(30);
    System.setProperty("aws.containerCredentialsPath", "/task");
    try (ObjectStore objects = open(new S3Credentials.ContainerRole(issuerUrl()))) {
      assertThat(signatureOfNextRequest(objects)).isEqualTo("key1 token1");
      assertThat(signatureOfNextRequest(objects)).isEqualTo("key2 token2");
      assertThat(asked).containsOnly("/task");
    } finally {
      System.clearProperty("aws.containerCredentialsPath");
    }
  }

  @Test
  void aWebIdentityIsRenewedWithTheTokenThatItsFileHasThen() throws IOException {
    lifetime = Duration.ofSeconds(30);
    Path file = directory.resolve("token");
    try (ObjectStore objects =
        open(new S3Credentials.WebIdentity("made-up-role", file.toString(), issuerUrl()))) {
      assertThatThrownBy(() -> signatureOfNextRequest(objects))
          .hasMessageContainingAll("can't get the keys", file.toString());
      for (int i = 1; i <= 2; i++) {
        Files.writeString(file, "identity" + i);
        assertThat(signatureOfNextRequest(objects)).isEqualTo("key" + i + " token" + i);
        assertThat(asked.get(i - 1))
            .contains("RoleArn=made-up-role", "WebIdentityToken=identity" + i);
      }
    }
  }

  private S3Endpoint chosen(Map<String, String> variables, boolean defaultProfile) {
    return KeyProviders.ofEnvironment(
        S3Endpoint.of(store.url(""), new S3Credentials.Environment()),
        setting -> Optional.ofNullable(variables.get(setting.environmentVariable())),
        () -> defaultProfile);
  }

  @Test
  void theEnvironmentNamesOneProvider() {
    Map<String, String> variables = new HashMap<>();
    variables.put("AWS_EC2_METADATA_SERVICE_ENDPOINT", issuerUrl() + "/");
    assertThat(chosen(variables, false).credentials())
        .contains(new S3Credentials.InstanceRole(issuerUrl()));
    variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", issuerUrl());
    assertThat(chosen(variables, false).credentials())
        .contains(new S3Credentials.ContainerRole(""));
    assertThat(chosen(variables, true).credentials()).contains(new S3Credentials.Profile("", ""));
    variables.put("AWS_PROFILE", "tables");
    assertThat(chosen(variables, false).credentials())
        .contains(new S3Credentials.Profile("tables", ""));
    variables.put("AWS_WEB_IDENTITY_TOKEN_FILE", "/token");
    variables.put("AWS_ROLE_ARN", "made-up-role");
    assertThat(chosen(variables, true).credentials())
        .contains(new S3Credentials.WebIdentity("made-up-role", "/token", ""));
    variables.put("AWS_ACCESS_KEY_ID", "key");
    assertThatThrownBy(() -> chosen(variables, false)).hasMessageContaining("only one of");
    variables.put("AWS_SECRET_ACCESS_KEY", "made-up");
    variables.put("AWS_SESSION_TOKEN", "token");
    assertThat(chosen(variables, true)).isEqualTo(given("key").withSessionToken("token"));
  }
}
