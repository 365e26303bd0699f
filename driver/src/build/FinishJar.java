import java.io.BufferedOutputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.FrameNode;
import org.objectweb.asm.tree.InsnNode;
import org.objectweb.asm.tree.JumpInsnNode;
import org.objectweb.asm.tree.LabelNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Shortens the time to the first answer of the shaded jar. Its arguments are the jar, a directory
 * for scratch files, and the paths that get a copy of the result.
 *
 * <ul>
 *   <li>Arrow's {@code Schema} sets up Jackson when JSON is first asked of it, not when it is
 *       loaded. That spares some 550 classes.
 *   <li>Common statements run once, and the classes that they load are listed for {@code
 *       ClassPreloading}. A jar that cannot run them fails the build.
 *   <li>Those classes are stored without compression.
 * </ul>
 */
public final class FinishJar {
  private static final String SCHEMA =
      "io/coppice/shaded/org/apache/arrow/vector/types/pojo/Schema";
  private static final Set<String> JSON_FIELDS = Set.of("mapper", "writer", "reader");
  private static final String LIST = "io/coppice/engine/runtime/first-classes.txt";

  /** In the order in which their classes are preloaded. */
  private static final List<String> STATEMENTS =
      List.of(
          "SELECT 1",
          "CREATE TABLE t (id BIGINT, name VARCHAR(20), day DATE) ENGINE = MergeTree ORDER BY id",
          "INSERT INTO t VALUES (1, 'a', '2020-01-01'), (2, 'b', '2020-01-02')",
          "SELECT name, count(), sum(id) FROM t WHERE id > 0 GROUP BY name ORDER BY name LIMIT 5",
          "DETACH TABLE t",
          "ATTACH TABLE t",
          "SELECT toStartOfMonth(day) AS month, round(avg(id * 2), 1), uniqExact(upper(name)) FROM t"
              + " WHERE day >= '2020-01-01' AND name LIKE 'a%' AND id IN (1, 2) GROUP BY month");

  private FinishJar() {}

  public static void main(String[] arguments) throws Exception {
    Path jar = Path.of(arguments[0]);
    Path scratch = Files.createTempDirectory(Path.of(arguments[1]), "finish");
    Path patched = scratch.resolve("patched.jar");
    try (ZipFile in = new ZipFile(jar.toFile())) {
      Map<String, byte[]> changed = new LinkedHashMap<>();
      changed.put(SCHEMA + ".class", withLazyJson(read(in, SCHEMA + ".class")));
      write(in, Set.of(), changed, false, patched);
      Set<String> classes = loadedClasses(patched, jar);
      changed.put(LIST, String.join("\n", classes).getBytes(StandardCharsets.UTF_8));
      write(in, classes, changed, true, patched);
    }
    Files.move(patched, jar, StandardCopyOption.REPLACE_EXISTING);
    Files.delete(scratch);
    for (int i = 2; i < arguments.length; i++) {
      Files.copy(jar, Path.of(arguments[i]), StandardCopyOption.REPLACE_EXISTING);
    }
  }

  private static byte[] read(ZipFile in, String name) throws IOException {
    return in.getInputStream(in.getEntry(name)).readAllBytes();
  }

  /** Writes the changed entries, and all the others if {@code whole}. */
  private static void write(
      ZipFile in, Set<String> stored, Map<String, byte[]> changed, boolean whole, Path to)
      throws IOException {
    LocalDateTime time = in.getEntry("META-INF/MANIFEST.MF").getTimeLocal();
    Set<String> names = new LinkedHashSet<>();
    if (whole) {
      in.stream().forEach(entry -> names.add(entry.getName()));
    }
    names.addAll(changed.keySet());
    try (ZipOutputStream out =
        new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(to)))) {
      for (String name : names) {
        byte[] content = changed.containsKey(name) ? changed.get(name) : read(in, name);
        ZipEntry entry = new ZipEntry(name);
        entry.setTimeLocal(time);
        if (stored.contains(name.replace(".class", "").replace('/', '.'))) {
          CRC32 crc = new CRC32();
          crc.update(content);
          entry.setMethod(ZipEntry.STORED);
          entry.setSize(content.length);
          entry.setCrc(crc.getValue());
        }
        out.putNextEntry(entry);
        out.write(content);
      }
    }
  }

  /** Moves the first statements of the static initializer into a method that their users call. */
  private static byte[] withLazyJson(byte[] original) {
    ClassNode type = new ClassNode();
    new ClassReader(original).accept(type, 0);
    int access = Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC | Opcodes.ACC_SYNCHRONIZED;
    MethodNode lazy = new MethodNode(access, "setUpJson", "()V", null, null);
    LabelNode needed = new LabelNode();
    String reader =
        type.fields.stream()
            .filter(field -> field.name.equals("reader"))
            .findFirst()
            .orElseThrow()
            .desc;
    lazy.instructions.add(new FieldInsnNode(Opcodes.GETSTATIC, SCHEMA, "reader", reader));
    lazy.instructions.add(new JumpInsnNode(Opcodes.IFNULL, needed));
    lazy.instructions.add(new InsnNode(Opcodes.RETURN));
    lazy.instructions.add(needed);
    lazy.instructions.add(new FrameNode(Opcodes.F_SAME, 0, null, 0, null));
    for (MethodNode method : type.methods) {
      if (method.name.equals("<clinit>")) {
        for (int left = JSON_FIELDS.size(); left > 0; ) {
          AbstractInsnNode first = method.instructions.getFirst();
          if (first instanceof JumpInsnNode
              || (first.getOpcode() == Opcodes.PUTSTATIC && !namesJson(first))) {
            throw new IllegalStateException("Arrow's Schema has changed; adapt FinishJar");
          }
          method.instructions.remove(first);
          lazy.instructions.add(first);
          left -= first.getOpcode() == Opcodes.PUTSTATIC ? 1 : 0;
        }
      } else if (List.of(method.instructions.toArray()).stream().anyMatch(FinishJar::namesJson)) {
        method.instructions.insert(
            new MethodInsnNode(Opcodes.INVOKESTATIC, SCHEMA, lazy.name, lazy.desc));
      }
    }
    lazy.instructions.add(new InsnNode(Opcodes.RETURN));
    type.methods.add(lazy);
    type.fields.stream()
        .filter(field -> JSON_FIELDS.contains(field.name))
        .forEach(field -> field.access &= ~Opcodes.ACC_FINAL);
    ClassWriter out = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.accept(out);
    return out.toByteArray();
  }

  private static boolean namesJson(AbstractInsnNode instruction) {
    return instruction instanceof FieldInsnNode field
        && field.owner.equals(SCHEMA)
        && JSON_FIELDS.contains(field.name);
  }

  /** The classes that the statements load. */
  private static Set<String> loadedClasses(Path patches, Path jar) throws Exception {
    System.gc(); // so that no collection falls among the statements, which look at the last one
    try (Recorder loader = new Recorder(patches.toUri().toURL(), jar.toUri().toURL())) {
      Driver driver =
          (Driver) loader.loadClass("io.coppice.jdbc.CoppiceDriver").getConstructor().newInstance();
      try (Connection connection =
              driver.connect("jdbc:coppice:?threads=1&background_threads=0", new Properties());
          Statement statement = connection.createStatement()) {
        for (String sql : STATEMENTS) {
          if (statement.execute(sql)) {
            try (ResultSet rows = statement.getResultSet()) {
              rows.next();
              rows.getString(1);
            }
          }
        }
        return loader.finish();
      }
    }
  }

  /**
   * Lists the classes that its creator's thread loads, in an order that each build repeats.
   *
   * <ul>
   *   <li>The verifier takes methods in the order of their addresses, so the classes that one
   *       instruction loads are sorted by name.
   *   <li>Housekeeping starts by the clock, and the JVM asks for each class only once. So that
   *       thread waits at its first class until the list is complete.
   * </ul>
   */
  private static final class Recorder extends URLClassLoader {
    static {
      registerAsParallelCapable();
    }

    private final Thread own = Thread.currentThread();
    private final CompletableFuture<Void> finished =
        new CompletableFuture<Void>().completeOnTimeout(null, 2, TimeUnit.MINUTES);
    private final List<Set<String>> groups = new ArrayList<>();
    private String lastInstruction;

    Recorder(URL... path) {
      super(path, ClassLoader.getPlatformClassLoader());
    }

    @Override
    public Class<?> loadClass(String name) throws ClassNotFoundException {
      if (Thread.currentThread().getName().equals("coppice-housekeeping")) {
        finished.join();
      }
      Class<?> type = super.loadClass(name);
      if (Thread.currentThread() == own) {
        String instruction = instruction();
        if (!instruction.equals(lastInstruction)) {
          lastInstruction = instruction;
          groups.add(new TreeSet<>());
        }
        groups.get(groups.size() - 1).add(name);
      }
      return type;
    }

    /** The innermost running instruction of the jar's code. */
    private String instruction() {
      return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
          .walk(all -> all.filter(f -> f.getDeclaringClass().getClassLoader() == this).findFirst())
          .map(frame -> frame + "@" + frame.getByteCodeIndex())
          .orElse("");
    }

    Set<String> finish() {
      finished.complete(null);
      Set<String> classes = new LinkedHashSet<>();
      groups.forEach(classes::addAll);
      return classes;
    }
  }
}
