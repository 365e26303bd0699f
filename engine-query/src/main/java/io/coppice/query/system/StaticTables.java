package io.coppice.query.system;

import io.coppice.engine.SmallEngines;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.statement.CreateFunction;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.text.DataFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The tables that tell what this build can do: they change with the library only. Stateless. */
final class StaticTables {

  private StaticTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put("functions", StaticTables::functions);
    sources.put("formats", asked -> formats());
    sources.put("codecs", asked -> codecs());
    sources.put("data_type_families", asked -> dataTypes());
    sources.put("build_options", asked -> buildOptions());
    sources.put("table_engines", asked -> engines());
    sources.put("table_functions", asked -> tableFunctions());
  }

  private static List<SystemRow> functions(SystemTables.Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    for (CreateFunction function : asked.engine().objects().functions()) {
      rows.add(
          new SystemRow()
              .set("name", function.name())
              .set("origin", "SQLUserDefined")
              .set("create_query", Secrets.maskDefinition(function.text())));
    }
    for (FunctionDeclaration function : AddedFunctions.declarations()) {
      rows.add(
          function(function.name(), function)
              .set("origin", "ExecutableUserDefined")
              .set("syntax", function.signatures().get(0))
              .set("categories", function.family()));
    }
    for (FunctionDeclaration function : Functions.all()) {
      rows.add(
          function(function.name(), function)
              .set("description", function.description())
              .set("syntax", String.join("\n", function.signatures()))
              .set("examples", function.exampleQuery() + "\n" + function.exampleResult())
              .set("categories", function.family()));
      function
          .aliases()
          .forEach(alias -> rows.add(function(alias, function).set("alias_to", function.name())));
    }
    return rows;
  }

  /** ClickHouse lists window functions as aggregate functions, and has fewer facts about both. */
  private static SystemRow function(String name, FunctionDeclaration function) {
    boolean scalar = function.kind() == FunctionDeclaration.Kind.SCALAR;
    SystemRow row =
        new SystemRow()
            .set("name", name)
            .set("is_aggregate", !scalar)
            .set("case_insensitive", FunctionCatalog.caseInsensitive(name))
            .set("origin", "System");
    return scalar
        ? row.set("deterministic", function.deterministic())
            .set("higher_order", function.higherOrder())
        : row;
  }

  private static List<SystemRow> formats() {
    List<SystemRow> rows = new ArrayList<>();
    for (DataFormat format : DataFormat.values()) {
      rows.add(
          new SystemRow()
              .set("name", format.text())
              .set("is_input", format.input())
              .set("is_output", format.output())
              .set("supports_append", format.output() && format.canAppend())
              .set("supports_random_access", format.input() && format.wholeFile())
              .set("supports_parallel_parsing", format.parsesOnThreads())
              .set("supports_parallel_formatting", format.printsOnThreads())
              .set("has_schema_inference", format.hasStructure())
              .set("supports_subsets_of_columns", format.namesItsColumns())
              .set("content_type", format.contentType())
              .set("is_tty_friendly", format.readable()));
    }
    return rows;
  }

  private static List<SystemRow> codecs() {
    List<SystemRow> rows = new ArrayList<>();
    for (String line : SystemTables.lines("codecs.tsv")) {
      String[] fields = line.split("\t", -1);
      rows.add(
          new SystemRow()
              .set("name", fields[0])
              .set("method_byte", fields[1])
              .set("is_compression", fields[2])
              .set("is_generic_compression", fields[3])
              .set("is_encryption", fields[4])
              .set("is_timeseries_codec", fields[5])
              .set("is_experimental", fields[6]));
    }
    return rows;
  }

  private static List<SystemRow> dataTypes() {
    List<SystemRow> rows = new ArrayList<>();
    for (String line : SystemTables.lines("data-types.tsv")) {
      String[] fields = line.split("\t", -1);
      rows.add(
          new SystemRow()
              .set("name", fields[0])
              .set("case_insensitive", fields[1])
              .set("alias_to", fields[2]));
    }
    return rows;
  }

  private static List<SystemRow> buildOptions() {
    String version = StaticTables.class.getPackage().getImplementationVersion();
    List<SystemRow> rows = new ArrayList<>();
    Map<String, String> options = new java.util.LinkedHashMap<>();
    options.put("VERSION_STRING", version == null ? "development" : version);
    options.put("VERSION_NAME", "Coppice");
    options.put("SYSTEM", System.getProperty("os.name"));
    options.put("SYSTEM_PROCESSOR", System.getProperty("os.arch"));
    options.put("JAVA_VERSION", System.getProperty("java.version"));
    options.put("JAVA_VENDOR", System.getProperty("java.vendor"));
    options.forEach(
        (name, value) -> rows.add(new SystemRow().set("name", name).set("value", value)));
    return rows;
  }

  private static List<SystemRow> engines() {
    List<SystemRow> rows = new ArrayList<>();
    for (MergingKind kind : MergingKind.values()) {
      for (boolean replicated : List.of(false, true)) {
        rows.add(
            new SystemRow()
                .set("name", (replicated ? "Replicated" : "") + kind.engine())
                .set("supports_replication", replicated)
                .set("supports_deduplication", replicated)
                .set("supports_settings", true)
                .set("supports_skipping_indices", true)
                .set("supports_projections", true)
                .set("supports_sort_order", true)
                .set("supports_ttl", true));
      }
    }
    rows.add(
        new SystemRow()
            .set("name", "Distributed")
            .set("supports_settings", true)
            .set("supports_parallel_insert", true));
    for (String name :
        Stream.concat(
                Stream.of("Buffer", "MaterializedView", "Memory", "Merge", "Null", "View"),
                SmallEngines.NAMES.stream())
            .toList()) {
      rows.add(new SystemRow().set("name", name));
    }
    return rows;
  }

  private static List<SystemRow> tableFunctions() {
    List<SystemRow> rows = new ArrayList<>();
    for (String name :
        List.of(
            "brokenRows",
            "cluster",
            "clusterAllReplicas",
            "dictionary",
            "file",
            "format",
            "generateRandom",
            "generateSeries",
            "generate_series",
            "input",
            "merge",
            "null",
            "numbers",
            "numbers_mt",
            "remote",
            "remoteSecure",
            "s3",
            "sharedLocation",
            "sharedTable",
            "url",
            "values",
            "view",
            "viewExplain",
            "zeros",
            "zeros_mt")) {
      rows.add(
          new SystemRow()
              .set("name", name)
              .set("allow_readonly", !name.matches("file|s3|url|remote.*")));
    }
    return rows;
  }
}
