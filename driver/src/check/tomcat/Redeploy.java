import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.catalina.core.StandardContext;
import org.apache.catalina.startup.Tomcat;

/**
 * Deploys an application three times in Tomcat, and prints how many of its class loaders stay. The
 * argument is its directory, which has the jar and {@code Report}.
 */
public final class Redeploy {
  private Redeploy() {}

  public static void main(String[] arguments) throws Exception {
    Logger.getLogger("").setLevel(Level.OFF);
    Tomcat tomcat = new Tomcat();
    tomcat.setBaseDir("tomcat-base");
    tomcat.setPort(0);
    tomcat.getConnector().setProperty("address", "127.0.0.1");
    tomcat.getHost();
    tomcat.start();
    try {
      List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        loaders.add(deployOnce(tomcat, Path.of(arguments[0]).toAbsolutePath()));
      }
      for (int i = 0; i < 100 && !loaders.isEmpty(); i++) {
        System.gc();
        Thread.sleep(100);
        loaders.removeIf(loader -> loader.refersTo(null));
      }
      System.out.println(loaders.size() + " class loaders stay");
    } finally {
      tomcat.stop();
      tomcat.destroy();
    }
  }

  private static WeakReference<ClassLoader> deployOnce(Tomcat tomcat, Path application)
      throws Exception {
    StandardContext context = (StandardContext) tomcat.addContext("/app", application.toString());
    context.setRenewThreadsWhenStoppingContext(false); // new threads would hide a leak
    Tomcat.addServlet(context, "report", "Report").addMapping("/report");
    URI page =
        URI.create("http://127.0.0.1:" + tomcat.getConnector().getLocalPort() + "/app/report");
    try (InputStream in = page.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      System.out.println(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
    WeakReference<ClassLoader> loader = new WeakReference<>(context.getLoader().getClassLoader());
    tomcat.getHost().removeChild(context);
    return loader;
  }
}
