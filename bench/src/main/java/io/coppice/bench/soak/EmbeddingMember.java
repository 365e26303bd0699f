package io.coppice.bench.soak;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.Executors;

/**
 * A web application that embeds the engine, in a JVM without the launcher's flags. Each request has
 * a JDBC connection of its own.
 */
final class EmbeddingMember extends Member {
  private static final String SEPARATOR = ";\n";

  private final String heapOption;

  EmbeddingMember(Path directory, String heapOption) throws IOException {
    super(directory);
    this.heapOption = heapOption;
  }

  @Override
  void start() throws IOException {
    Process program =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                heapOption,
                "-cp",
                System.getProperty("java.class.path"),
                EmbeddingMember.class.getName(),
                data().toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String port = program.inputReader(StandardCharsets.UTF_8).readLine();
    if (port == null) {
      throw new IOException(name() + " did not start");
    }
    started(program.toHandle(), URI.create("http://127.0.0.1:" + port));
  }

  @Override
  String run(List<String> statements) throws IOException {
    return post("", String.join(SEPARATOR, statements));
  }

  /** The application. It prints its port, and ends with its input. */
  @SuppressWarnings("try") // the first connection only keeps the engine open
  public static void main(String[] arguments) throws IOException, SQLException {
    String url = "jdbc:coppice:" + arguments[0] + "?transactions=true";
    try (Connection first = DriverManager.getConnection(url)) {
      HttpServer server =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      server.setExecutor(Executors.newFixedThreadPool(4));
      server.createContext("/", exchange -> answer(url, exchange));
      server.start();
      System.out.println(server.getAddress().getPort());
      System.in.readAllBytes();
    }
    Runtime.getRuntime().halt(0);
  }

  private static void answer(String url, HttpExchange exchange) throws IOException {
    String script = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    String text = "";
    int status = 200;
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      for (String sql : script.split(SEPARATOR, -1)) {
        text = statement.execute(sql) ? rows(statement.getResultSet()) : "";
      }
    } catch (SQLException e) {
      text = "Code: " + e.getErrorCode() + ". " + e.getMessage();
      status = 500;
    }
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    try (exchange) {
      exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private static String rows(ResultSet rows) throws SQLException {
    StringBuilder text = new StringBuilder();
    int count = rows.getMetaData().getColumnCount();
    while (rows.next()) {
      for (int column = 1; column <= count; column++) {
        text.append(rows.getString(column)).append(column < count ? '\t' : '\n');
      }
    }
    return text.toString();
  }
}
