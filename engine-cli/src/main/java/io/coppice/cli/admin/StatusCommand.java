package io.coppice.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.coppice.base.error.EngineException;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.ErrorText;
import io.coppice.cli.shell.Shell;
import java.io.IOException;
import java.net.URI;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code coppice status}: the findings of the page at {@code /ui}, for terminals and monitors. */
@Command(
    name = "status",
    description = "Says what is wrong in a running server and its clusters, and what to do next.",
    footer = {
      "",
      "Exit status: 0 all is well, 1 warnings, 2 errors, 3 the server cannot be asked."
    },
    mixinStandardHelpOptions = true)
public final class StatusCommand implements Callable<Integer> {
  private static final int WARNINGS = 1;
  private static final int ERRORS = 2;
  private static final int UNKNOWN = 3;

  private final Shell shell;

  @Option(names = "--url", paramLabel = "URL", description = "Default: http://127.0.0.1:8123.")
  private URI url = URI.create("http://127.0.0.1:8123");

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description = "The password comes from COPPICE_PASSWORD.")
  private String user = "default";

  public StatusCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    JsonNode report;
    try {
      report = new ObjectMapper().readTree(new RemoteServer(url, user).send("ui/status", ""));
    } catch (IOException | EngineException e) {
      shell.error(ErrorText.of(e));
      return UNKNOWN;
    }
    if (report.path("server").isEmpty()) {
      shell.error(
          url
              + " has not answered with the status of a Coppice server; check that the URL names"
              + " its HTTP port");
      return UNKNOWN;
    }
    int status = 0;
    for (JsonNode finding : report.path("finding")) {
      boolean error = text(finding, "severity").equals("error");
      status = Math.max(status, error ? ERRORS : WARNINGS);
      String host = finding.has("host") ? text(finding, "host") + ": " : "";
      shell.line((error ? "ERROR    " : "WARNING  ") + host + text(finding, "problem"));
      shell.line("         " + text(finding, "next_step"));
    }
    if (status == 0) {
      shell.line("OK       Nothing is stuck.");
    }
    shell.line("");
    for (JsonNode server : report.path("server")) {
      shell.line(
          "%s: %s, %s, %s; delay %s s, queue %s, spool %s"
              .formatted(
                  text(server, "host"),
                  Amounts.count(server.path("tables").asLong(), "table"),
                  Amounts.count(server.path("parts").asLong(), "part"),
                  Amounts.bytes(server.path("bytes").asLong()),
                  text(server, "delay"),
                  text(server, "queue"),
                  Amounts.count(server.path("spool_files").asLong(), "file")));
    }
    for (JsonNode keeper : report.path("keeper")) {
      String digest = text(keeper, "digest");
      shell.line(
          "keeper %s: %s%s"
              .formatted(
                  text(keeper, "address"),
                  text(keeper, "mode"),
                  digest.isEmpty() ? "" : ", digest " + digest));
    }
    return status;
  }

  private static String text(JsonNode node, String field) {
    return node.path(field).asText();
  }
}
