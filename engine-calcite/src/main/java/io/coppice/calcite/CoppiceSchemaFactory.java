package io.coppice.calcite;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.language.statement.BackupLocation;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.calcite.model.ModelHandler;
import org.apache.calcite.schema.Schema;
import org.apache.calcite.schema.SchemaFactory;
import org.apache.calcite.schema.SchemaPlus;

/**
 * Makes a {@link CoppiceSchema} from a Calcite model or from the {@code schema.*} properties of a
 * URL.
 *
 * <ul>
 *   <li>{@code directory} or {@code backup}: a path, relative to the model's file if there is one
 *   <li>{@code database}: {@code default} unless given
 *   <li>{@code final}: whether tables are read as with FINAL
 *   <li>{@code writable}: whether INSERT may open the directory for writing
 *   <li>{@code fineTimes}: {@code exact}, {@code cut} or {@code text}; see {@link FineTimes}
 *   <li>{@code requireValues}: see {@link CoppiceSchema#withRequiredValues}
 *   <li>{@code lease}: false to read a directory without writing a lease into it
 *   <li>{@code shard}: of a cluster's backup
 * </ul>
 */
public final class CoppiceSchemaFactory implements SchemaFactory {
  private static final List<String> OF_DIRECTORY =
      List.of("directory", "database", "final", "fineTimes", "writable", "requireValues", "lease");
  private static final List<String> OF_BACKUP =
      List.of("backup", "database", "final", "fineTimes", "shard");

  /** Calcite makes the factory by its class name. */
  public CoppiceSchemaFactory() {}

  @Override
  public Schema create(SchemaPlus parent, String name, Map<String, Object> operand) {
    boolean backup = operand.containsKey("backup");
    List<String> known = backup ? OF_BACKUP : OF_DIRECTORY;
    Set<String> given = new TreeSet<>(operand.keySet());
    for (ModelHandler.ExtraOperand added : ModelHandler.ExtraOperand.values()) {
      given.remove(added.camelName);
    }
    if (!given.contains(known.get(0)) || !known.containsAll(given)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "schema %s has the operands %s, but one is unknown, or a required one is"
              + " missing. To read a data directory, give the operand directory, and only"
              + " operands of %s. To read a backup, give the operand backup, and only operands"
              + " of %s",
          name,
          given,
          OF_DIRECTORY,
          OF_BACKUP);
    }
    Object base = operand.getOrDefault(ModelHandler.ExtraOperand.BASE_DIRECTORY.camelName, "");
    Path path =
        Path.of(base.toString()).resolve(operand.get(known.get(0)).toString()).toAbsolutePath();
    String database = operand.getOrDefault("database", "default").toString();
    ScanCatalog unleased =
        backup
            ? ScanCatalog.ofBackup(
                BackupLocation.file(path.toString()),
                Integer.parseInt(value(operand, "shard", "0", "\\d{1,9}")))
            : ScanCatalog.ofDirectoryWithoutLease(path);
    Database tables =
        new FileDatabase(
            !backup && flag(operand, "lease", true) ? ScanCatalog.ofDirectory(path) : unleased,
            unleased,
            database,
            Optional.of(path).filter(any -> flag(operand, "writable", false)));
    String fineTimes = value(operand, "fineTimes", "exact", "exact|cut|text");
    SchemaOptions options =
        new SchemaOptions(
            flag(operand, "final", false),
            FineTimes.valueOf(fineTimes.toUpperCase(Locale.ROOT)),
            Optional.of("requireValues")
                .filter(operand::containsKey)
                .map(key -> flag(operand, key, false)));
    CoppiceSchema schema = new CoppiceSchema(tables, options);
    schema.getTableMap(); // a wrong path or database fails the connection, not its first query
    return schema;
  }

  private static boolean flag(Map<String, Object> operand, String name, boolean otherwise) {
    return Boolean.parseBoolean(value(operand, name, String.valueOf(otherwise), "true|false"));
  }

  private static String value(
      Map<String, Object> operand, String name, String otherwise, String form) {
    String text = String.valueOf(operand.getOrDefault(name, otherwise));
    if (!text.matches(form)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "the operand %s is '%s', expected %s", name, text, form);
    }
    return text;
  }
}
