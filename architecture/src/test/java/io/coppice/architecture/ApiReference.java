package io.coppice.architecture;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds one Javadoc of the API of all modules. */
public final class ApiReference {
  private ApiReference() {}

  /** Writes the pages into the directory that the argument names. */
  public static void main(String[] arguments) throws IOException {
    write(Path.of(arguments[0], "sources"), Path.of(arguments[0]));
    System.out.println(Path.of(arguments[0], "index.html").toAbsolutePath().normalize());
  }

  /** Documents the compiled modules. The connector for Spark is compiled only by its profile. */
  static void write(Path sources, Path pages) throws IOException {
    List<String> classPath = new ArrayList<>();
    classPath.add(
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")));
    List<Path> files = new ArrayList<>();
    for (ProjectModule module : ProjectModule.all()) {
      Path libraries = module.directory().resolve("target/ci/class-path");
      if (module.name().equals("engine-spark") && Files.exists(libraries)) {
        classPath.add(module.classes() + File.pathSeparator + Files.readString(libraries).strip());
      } else if (!ProjectModule.built().contains(module)) {
        continue;
      }
      files.addAll(ApiJavadoc.copyApi(module.directory().resolve("src/main/java"), sources));
    }
    ApiJavadoc.run(files, String.join(File.pathSeparator, classPath), pages, List.of());
  }
}
