package io.coppice.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javassist.bytecode.ClassFile;
import javassist.bytecode.MethodInfo;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The adapters for query engines use only what a third adapter may use. Their sources are read,
 * because the plain build does not compile the one for Spark.
 */
class AdaptersTest {
  private static final Pattern TYPE =
      Pattern.compile("\\bio\\.coppice(\\.[a-z0-9]+)+(\\.[A-Z]\\w*[a-z]\\w*)+");
  private static final Pattern CALL = Pattern.compile("(\\w*)(?:\\.|::)(?=(\\w+))");

  /** The names of the promised methods and of the internal ones, by their promised types. */
  private static final Map<String, Set<String>> OFFERED = new HashMap<>();

  private static final Map<String, Set<String>> INTERNAL = new HashMap<>();

  @BeforeAll
  static void readApi() throws IOException {
    List<ClassFile> types =
        Signatures.read(ProjectModule.built().stream().map(ProjectModule::classes).toList());
    types.forEach(type -> INTERNAL.put(name(type), methods(type)));
    for (ClassFile type : PublicApi.among(types, PublicApi.packages())) {
      OFFERED.put(name(type), methods(type));
      INTERNAL.get(name(type)).removeAll(methods(type));
    }
  }

  private static String name(ClassFile type) {
    return type.getName().replace('$', '.');
  }

  private static Set<String> methods(ClassFile type) {
    return type.getMethods().stream().map(MethodInfo::getName).collect(Collectors.toSet());
  }

  /** A method is known by its name, so one that another of the types offers passes. */
  private static List<String> internals(String source) {
    List<String> found = new ArrayList<>();
    Set<String> offered = new HashSet<>();
    Set<String> internal = new HashSet<>();
    for (String type : TYPE.matcher(source).results().map(match -> match.group()).toList()) {
      if (OFFERED.containsKey(type)) {
        offered.addAll(OFFERED.get(type));
        internal.addAll(INTERNAL.get(type));
      } else if (!type.matches("io\\.coppice\\.(calcite|spark)\\..*")) {
        found.add(type);
      }
    }
    CALL.matcher(source)
        .results()
        .filter(call -> !call.group(1).matches("[A-Z].*") || isOwn(call.group(1), source))
        .map(call -> call.group(2))
        .filter(method -> internal.contains(method) && !offered.contains(method))
        .forEach(found::add);
    return found.stream().distinct().toList();
  }

  private static boolean isOwn(String type, String source) {
    return Pattern.compile("io\\.coppice[\\w.]*\\." + type + ";").matcher(source).find();
  }

  @ParameterizedTest
  @ValueSource(strings = {"engine-calcite", "engine-spark"})
  void anAdapterUsesOnlyThePublicApi(String module) {
    List<Path> sources = new ProjectModule(ProjectModule.ROOT.resolve(module)).sources();
    assertThat(sources).isNotEmpty();
    assertThat(
            sources.stream()
                .flatMap(
                    file ->
                        internals(ProjectModule.text(file)).stream()
                            .map(used -> file.getFileName() + ": " + used)))
        .isEmpty();
  }

  @Test
  void anInternalTypeOrMethodIsFound() {
    assertThat(
            internals(
                """
                import io.coppice.engine.Engine;
                import io.coppice.engine.catalog.Journal;
                class A { Object f(Engine engine) { engine.databases(); return engine.transactions(); } }
                """))
        .containsExactly("io.coppice.engine.catalog.Journal", "transactions");
  }
}
