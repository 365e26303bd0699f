package io.coppice.server.ui;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.coppice.engine.Engine;
import io.coppice.engine.access.Permissions;
import io.coppice.language.statement.TableName;
import io.coppice.query.system.AccessPaths;
import io.coppice.query.system.SystemAccess;
import io.coppice.query.system.SystemTables;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The routes below {@code /ui}: the page's files, and the data that needs a login. Stateless. */
public final class Pages {
  /** The page loads nothing from elsewhere, runs no inline script, and cannot be framed. */
  public static final String POLICY =
      "default-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  /** The routes of {@link #data}. */
  public static final Set<String> DATA = Set.of("/ui/status", "/ui/tables", "/ui/table");

  private static final Map<String, String> TYPES =
      Map.of("html", "text/html", "css", "text/css", "js", "text/javascript");

  /** The body of a response. */
  @SuppressWarnings("ArrayRecordComponent") // it is handed over once
  public record Body(String type, byte[] bytes) {}

  /** Loaded with the first request, since that takes a while. */
  private static final class Json {
    static final ObjectMapper MAPPER = new ObjectMapper();
  }

  private Pages() {}

  /** The file of a path, if there is one. */
  public static Optional<Body> file(String path) throws IOException {
    String name = path.equals("/ui") ? "/ui/index.html" : path;
    if (!name.matches("/ui/[a-z]+\\.(html|css|js)")) {
      return Optional.empty();
    }
    try (InputStream in = Pages.class.getResourceAsStream(name.substring("/ui/".length()))) {
      String type = TYPES.get(name.substring(name.indexOf('.') + 1)) + "; charset=UTF-8";
      return in == null ? Optional.empty() : Optional.of(new Body(type, in.readAllBytes()));
    }
  }

  /** The JSON of one of {@link #DATA}, given the request's parameters. */
  public static Body data(String path, Engine engine, UnaryOperator<String> parameters)
      throws IOException {
    return data(path, engine, Permissions.ALL, parameters);
  }

  /**
   * The tables whose parts a user sees, as in {@code system.parts}.
   *
   * @throws EngineException ACCESS_DENIED without SELECT on that
   */
  public static Predicate<TableName> listed(Engine engine, Permissions access) {
    access.require("SELECT", SystemTables.DATABASE, "parts");
    return table -> SystemAccess.seesParts(access, AccessPaths.of(engine, table));
  }

  /** The same for a user, who needs the grants on the system tables that have these data. */
  public static Body data(
      String path, Engine engine, Permissions access, UnaryOperator<String> parameters)
      throws IOException {
    Object data =
        switch (path) {
          case "/ui/status" -> {
            SystemAccess.require(access, "coppice_status");
            yield ClusterReport.of(engine);
          }
          case "/ui/tables" -> TableReport.all(engine, listed(engine, access));
          default -> {
            TableName name = TableName.of(parameters.apply("database"), parameters.apply("table"));
            Stream.of("merges", "mutations", "moves")
                .forEach(table -> access.require("SELECT", SystemTables.DATABASE, table));
            if (!listed(engine, access).test(name)) {
              throw access.denied(
                  "the parts of "
                      + name.text()
                      + " are shown only to a user who may read all its rows and columns");
            }
            yield TableReport.of(
                engine.table(name), access, SystemAccess.seesFailures(engine, access, name));
          }
        };
    return new Body("application/json", Json.MAPPER.writeValueAsBytes(data));
  }
}
