package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.security.KeyManagementException;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.Security;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * A server's key and trusted certificates, which can be replaced. Each new connection uses those of
 * its moment: the configuration's {@code tls}, or else the JVM's. Thread-safe.
 */
final class Certificates extends SSLContextSpi {
  private volatile Optional<SSLContext> configured = Optional.empty();

  /**
   * Reads the key store of a configuration, and changes nothing yet.
   *
   * @return the step that puts it in force
   * @throws EngineException INVALID_CONFIG_PARAMETER
   */
  Runnable prepare(ServerConfig config) {
    Optional<SSLContext> next = RemoteServers.trusted(config);
    return () -> configured = next;
  }

  /** A context that follows the replacements. */
  SSLContext context() {
    return new SSLContext(this, Security.getProvider("SunJSSE"), "TLS") {};
  }

  private SSLContext now() {
    return configured.orElseGet(Certificates::ofJvm);
  }

  private static SSLContext ofJvm() {
    try {
      return SSLContext.getDefault();
    } catch (NoSuchAlgorithmException e) {
      throw new EngineException(
          ErrorCode.SUPPORT_IS_DISABLED,
          "this JVM cannot set up TLS; check its javax.net.ssl system properties, or use a"
              + " JVM that has TLS",
          e);
    }
  }

  @Override
  protected void engineInit(KeyManager[] keys, TrustManager[] trusted, SecureRandom random)
      throws KeyManagementException {
    throw new KeyManagementException("the keys come from the server's configuration");
  }

  @Override
  protected SSLSocketFactory engineGetSocketFactory() {
    return now().getSocketFactory();
  }

  @Override
  protected SSLServerSocketFactory engineGetServerSocketFactory() {
    return now().getServerSocketFactory();
  }

  @Override
  protected SSLEngine engineCreateSSLEngine() {
    return now().createSSLEngine();
  }

  @Override
  protected SSLEngine engineCreateSSLEngine(String host, int port) {
    return now().createSSLEngine(host, port);
  }

  @Override
  protected SSLSessionContext engineGetServerSessionContext() {
    return now().getServerSessionContext();
  }

  @Override
  protected SSLSessionContext engineGetClientSessionContext() {
    return now().getClientSessionContext();
  }

  @Override
  protected SSLParameters engineGetDefaultSSLParameters() {
    return now().getDefaultSSLParameters();
  }

  @Override
  protected SSLParameters engineGetSupportedSSLParameters() {
    return now().getSupportedSSLParameters();
  }
}
