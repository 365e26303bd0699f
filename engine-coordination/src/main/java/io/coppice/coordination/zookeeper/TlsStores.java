package io.coppice.coordination.zookeeper;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.X509Util;

/**
 * Gives the stores of one session to ZooKeeper's client. That client takes only files, and does not
 * trust the certificate of a key entry, as the JDK does. So the certificates of such a store are
 * copied to a temporary file, which {@link #close} deletes. No key is copied.
 */
final class TlsStores implements AutoCloseable {
  private Optional<Path> copy = Optional.empty();

  /**
   * Reads the stores, because ZooKeeper's client does not say why it cannot use one.
   *
   * @throws EngineException INVALID_CONFIG_PARAMETER, with the file and the cause
   */
  static void check(ZooKeeperSettings.Tls tls) {
    tls.trusted().ifPresent(TlsStores::certificatesToCopy);
    tls.own().ifPresent(TlsStores::requireKey);
  }

  /** The stores as the JDK uses them. */
  static SSLContext context(ZooKeeperSettings.Tls tls) {
    check(tls);
    try {
      KeyManager[] keys = null;
      if (tls.own().isPresent()) {
        ZooKeeperSettings.Store own = tls.own().get();
        KeyManagerFactory factory =
            KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(
            X509Util.loadKeyStore(own.file().toString(), own.password(), null),
            own.password().toCharArray());
        keys = factory.getKeyManagers();
      }
      TrustManagerFactory trusted =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      ZooKeeperSettings.Store store = tls.trusted().orElse(null);
      trusted.init(
          store == null
              ? null
              : X509Util.loadTrustStore(store.file().toString(), store.password(), null));
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys, trusted.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new EngineException(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "can't use the TLS key store or trust store for ZooKeeper: "
              + e
              + "; check the paths and passwords of both stores in the ZooKeeper settings",
          e);
    }
  }

  private static void requireKey(ZooKeeperSettings.Store store) {
    try {
      KeyStore keys = X509Util.loadKeyStore(store.file().toString(), store.password(), null);
      for (String alias : Collections.list(keys.aliases())) {
        if (keys.getKey(alias, store.password().toCharArray()) != null) {
          return;
        }
      }
      throw new KeyStoreException("it has no private key");
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw unusable("key store", store, e);
    }
  }

  /** All certificates of a store in PEM, if one of them belongs to a key entry. */
  private static Optional<String> certificatesToCopy(ZooKeeperSettings.Store store) {
    try {
      KeyStore trusted = X509Util.loadTrustStore(store.file().toString(), store.password(), null);
      StringBuilder pem = new StringBuilder();
      boolean ofKey = false;
      List<String> aliases = Collections.list(trusted.aliases());
      for (String alias : aliases) {
        if (trusted.getCertificate(alias) != null) {
          ofKey |= trusted.isKeyEntry(alias);
          pem.append("-----BEGIN CERTIFICATE-----\n")
              .append(
                  Base64.getMimeEncoder()
                      .encodeToString(trusted.getCertificate(alias).getEncoded()))
              .append("\n-----END CERTIFICATE-----\n");
        }
      }
      if (pem.isEmpty()) {
        throw new KeyStoreException("it has no certificate, or needs a password to show one");
      }
      return ofKey ? Optional.of(pem.toString()) : Optional.empty();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw unusable("trust store", store, e);
    }
  }

  private static EngineException unusable(String kind, ZooKeeperSettings.Store store, Exception e) {
    return new EngineException(
        ErrorCode.INVALID_CONFIG_PARAMETER,
        "can't use %s as the %s for ZooKeeper: %s; expected a .p12, .jks or .pem file, and its password"
            .formatted(store, kind, e.getMessage()),
        e);
  }

  /** Turns TLS on in a client's configuration. */
  synchronized void configure(ZKClientConfig config, ZooKeeperSettings.Tls tls) throws IOException {
    config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
    config.setProperty(
        ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
    tls.own().ifPresent(TlsStores::requireKey);
    tls.own().ifPresent(store -> set(config, "zookeeper.ssl.keyStore", store));
    Optional<String> certificates = tls.trusted().flatMap(TlsStores::certificatesToCopy);
    if (certificates.isPresent()) {
      close();
      copy = Optional.of(Files.createTempFile("coppice-trusted-", ".pem"));
      Files.writeString(copy.get(), certificates.get(), StandardCharsets.US_ASCII);
    }
    copy.map(file -> new ZooKeeperSettings.Store(file, ""))
        .or(tls::trusted)
        .ifPresent(store -> set(config, "zookeeper.ssl.trustStore", store));
  }

  private static void set(ZKClientConfig config, String name, ZooKeeperSettings.Store store) {
    config.setProperty(name + ".location", store.file().toString());
    config.setProperty(name + ".password", store.password());
  }

  @Override
  public synchronized void close() {
    try {
      if (copy.isPresent()) {
        Files.deleteIfExists(copy.get());
      }
    } catch (IOException e) {
      System.getLogger(TlsStores.class.getName())
          .log(System.Logger.Level.WARNING, "can't delete " + copy.get() + ": " + e);
    }
  }
}
