package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.ANY_CASE;
import static io.coppice.language.setting.SettingKey.Trait.NOT_SENT_WITH_QUERY;
import static io.coppice.language.setting.SettingKey.Trait.OF_HTTP;
import static io.coppice.language.setting.SettingKey.Trait.READONLY_MAY_CHANGE;

import java.time.Duration;

/** The query settings of a server's connections, and of BACKUP and RESTORE. */
public final class ServerKeys {
  static final SettingTopic KEYS = new SettingTopic("Connections and backups");

  public static final SettingKey<String> SEND_LOGS_LEVEL =
      KEYS.choice(
              "send_logs_level",
              "LogsLevel",
              "fatal|none|error|warning|information|debug|trace|test",
              "Which log lines about its statement a client of the native protocol gets. The"
                  + " statement's error is such a line. The level information adds what the"
                  + " statement read, and debug adds its text and memory use.")
          .with(READONLY_MAY_CHANGE, NOT_SENT_WITH_QUERY, ANY_CASE);

  public static final SettingKey<Boolean> LOG_QUERIES =
      KEYS.flag("log_queries", true, "A server keeps the statement in system.query_log.");
  public static final SettingKey<String> LOG_QUERIES_MIN_TYPE =
      KEYS.choice(
              "log_queries_min_type",
              "LogQueriesType",
              "QUERY_START|QUERY_FINISH|EXCEPTION_BEFORE_START|EXCEPTION_WHILE_PROCESSING",
              "Which of a statement's rows system.query_log shows: those of this type, and"
                  + " of the types listed after it. The listed default is ClickHouse's, and Coppice acts otherwise until you set a value: it acts as QUERY_FINISH, so there"
                  + " are no QueryStart rows.")
          .with(SettingKey.Trait.READONLY_MAY_CHANGE);
  public static final SettingKey<Duration> RECEIVE_TIMEOUT =
      KEYS.seconds(
          "receive_timeout",
          300,
          "The number of seconds that a native connection waits for data, and SYSTEM"
              + " SYNC REPLICA for the queue.");
  public static final SettingKey<Duration> SEND_TIMEOUT =
      KEYS.seconds(
          "send_timeout",
          300,
          "The number of seconds that a write to a native connection may block.");
  public static final SettingKey<Long> IDLE_CONNECTION_TIMEOUT =
      KEYS.count(
          "idle_connection_timeout",
          3600,
          "The number of seconds after which an idle native connection is closed.");
  public static final SettingKey<String> NETWORK_COMPRESSION_METHOD =
      KEYS.text(
          "network_compression_method",
          "LZ4",
          "The codec of the blocks of the native protocol: LZ4, ZSTD or NONE.");
  public static final SettingKey<Boolean> ENABLE_HTTP_COMPRESSION =
      KEYS.flag(
              "enable_http_compression",
              false,
              "The response is compressed as the request's Accept-Encoding allows.")
          .clickHouseDefault("1")
          .with(READONLY_MAY_CHANGE, OF_HTTP);
  public static final SettingKey<Boolean> HTTP_WAIT_END_OF_QUERY =
      KEYS.flag(
              "http_wait_end_of_query",
              false,
              "The whole response is buffered, so that an error always has an HTTP status.")
          .with(READONLY_MAY_CHANGE, OF_HTTP);
  public static final SettingKey<Boolean> SEND_PROGRESS_IN_HTTP_HEADERS =
      KEYS.flag(
              "send_progress_in_http_headers",
              false,
              "The response has X-ClickHouse-Progress headers.")
          .with(READONLY_MAY_CHANGE, OF_HTTP);
  public static final SettingKey<Long> HTTP_HEADERS_PROGRESS_INTERVAL_MS =
      KEYS.count(
              "http_headers_progress_interval_ms",
              100,
              "The shortest time between two progress headers.")
          .with(READONLY_MAY_CHANGE, OF_HTTP);
  public static final SettingKey<Boolean> CANCEL_HTTP_READONLY_QUERIES_ON_CLIENT_CLOSE =
      KEYS.flag(
              "cancel_http_readonly_queries_on_client_close",
              false,
              "A SELECT is cancelled when its HTTP client disconnects.")
          .with(READONLY_MAY_CHANGE, OF_HTTP);
  public static final SettingKey<Duration> HTTP_RECEIVE_TIMEOUT =
      KEYS.seconds(
              "http_receive_timeout",
              30,
              "The number of seconds for which the server waits for an HTTP client that"
                  + " neither sends nor reads. The larger of this setting and http_send_timeout"
                  + " applies. This setting also limits how long url() waits for data.")
          .with(OF_HTTP);
  public static final SettingKey<Duration> HTTP_SEND_TIMEOUT =
      KEYS.seconds(
              "http_send_timeout",
              30,
              "The number of seconds for which the server waits for an HTTP client that"
                  + " neither sends nor reads. The larger of this setting and http_receive_timeout"
                  + " applies.")
          .with(OF_HTTP);
  public static final SettingKey<Long> MAX_BACKUP_BANDWIDTH =
      KEYS.count(
          "max_backup_bandwidth",
          0,
          "The number of bytes per second that each host copies in BACKUP and RESTORE. 0"
              + " means no limit.");
  public static final SettingKey<Long> BACKUP_RESTORE_FAILURE_AFTER_HOST_DISCONNECTED_FOR_SECONDS =
      KEYS.count(
              "backup_restore_failure_after_host_disconnected_for_seconds",
              5,
              "A BACKUP or RESTORE on several hosts fails if one host has no ZooKeeper"
                  + " session for this many seconds. 0 means no limit.")
          .clickHouseDefault("3600");
  public static final SettingKey<Long> BACKUP_RESTORE_S3_RETRY_ATTEMPTS =
      KEYS.count(
          "backup_restore_s3_retry_attempts", 1000, "The number of retries of one request to S3.");
  public static final SettingKey<Long> BACKUP_RESTORE_S3_RETRY_INITIAL_BACKOFF_MS =
      KEYS.count(
          "backup_restore_s3_retry_initial_backoff_ms",
          25,
          "The first wait before a request to S3 is repeated. It doubles each time.");
  public static final SettingKey<Long> BACKUP_RESTORE_S3_RETRY_MAX_BACKOFF_MS =
      KEYS.count(
          "backup_restore_s3_retry_max_backoff_ms",
          5000,
          "The longest wait before a request to S3 is repeated.");
  public static final SettingKey<Long> S3_REQUEST_TIMEOUT_MS =
      KEYS.count(
          "s3_request_timeout_ms",
          30_000,
          "How long one read or write of a socket to S3 may block. 0 means no limit.");

  public static final SettingKey<Boolean> RESTORE_REPLACE_EXTERNAL_DICTIONARY_SOURCE_TO_NULL =
      KEYS.flag(
              "restore_replace_external_dictionary_source_to_null",
              false,
              "With 1, RESTORE refuses a dictionary that reads a file or another server."
                  + " In ClickHouse, the setting restores such a dictionary with an empty source,"
                  + " which Coppice does not implement.")
          .with(SettingKey.Trait.READONLY_MAY_CHANGE);

  public static final SettingKey<String> LOG_COMMENT =
      KEYS.text("log_comment", "", "A text that system.query_log shows beside the statement.")
          .with(SettingKey.Trait.READONLY_MAY_CHANGE);

  private ServerKeys() {}
}
