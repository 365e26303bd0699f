import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.commons.GeneratorAdapter;
import org.objectweb.asm.commons.Method;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Writes into jars the code that the JVM would generate at each first call: a class for each
 * lambda, and {@code equals} and {@code hashCode} of records. Its arguments are a directory and a
 * glob of the jars in it. Only Coppice's own classes change, and a second run changes nothing.
 *
 * <p>Each lambda keeps a class of its own, because the JIT and {@code LoopCopies} tell them apart
 * by it. Serializable lambdas, and others with further interfaces or bridges, are left to the JVM.
 */
public final class Prelink implements Opcodes {
  private static final Type OBJECT = Type.getType(Object.class);
  private static final Type OBJECTS = Type.getObjectType("java/util/Objects");
  private static final Map<Type, Type> BOXES =
      Map.of(
          Type.BOOLEAN_TYPE, Type.getType(Boolean.class),
          Type.CHAR_TYPE, Type.getType(Character.class),
          Type.BYTE_TYPE, Type.getType(Byte.class),
          Type.SHORT_TYPE, Type.getType(Short.class),
          Type.INT_TYPE, Type.getType(Integer.class),
          Type.LONG_TYPE, Type.getType(Long.class),
          Type.FLOAT_TYPE, Type.getType(Float.class),
          Type.DOUBLE_TYPE, Type.getType(Double.class));

  /** Coppice's classes of all the jars, by the names of their entries. */
  private final Map<String, ClassNode> classes = new HashMap<>();

  private Prelink() {}

  public static void main(String[] arguments) throws IOException {
    List<Path> jars = new ArrayList<>();
    try (DirectoryStream<Path> found =
        Files.newDirectoryStream(Path.of(arguments[0]), arguments[1])) {
      found.forEach(jars::add);
    }
    if (jars.isEmpty()) {
      throw new IOException("no " + arguments[1] + " in " + arguments[0]);
    }
    Prelink prelink = new Prelink();
    Map<Path, Map<String, ClassNode>> contents = new HashMap<>();
    for (Path jar : jars) {
      contents.put(jar, read(jar));
      prelink.classes.putAll(contents.get(jar));
    }
    for (Path jar : jars) {
      // A jar that an earlier build has left may have classes of the same names.
      prelink.classes.putAll(contents.get(jar));
      prelink.rewrite(jar);
    }
  }

  private static Map<String, ClassNode> read(Path jar) throws IOException {
    Map<String, ClassNode> classes = new HashMap<>();
    try (ZipFile in = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(in.entries())) {
        if (entry.getName().matches("io/coppice/(?!shaded/).*\\.class")) {
          ClassNode type = new ClassNode();
          new ClassReader(in.getInputStream(entry).readAllBytes()).accept(type, 0);
          classes.put(entry.getName(), type);
        }
      }
    }
    return classes;
  }

  private void rewrite(Path jar) throws IOException {
    Path next = jar.resolveSibling(jar.getFileName() + ".new");
    try (ZipFile in = new ZipFile(jar.toFile());
        ZipOutputStream out =
            new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(next)))) {
      // A class is written only when its whole nest is linked, because it lists the members.
      Map<ZipEntry, List<ClassNode>> lambdas = new LinkedHashMap<>();
      for (ZipEntry entry : Collections.list(in.entries())) {
        ClassNode type = classes.get(entry.getName());
        lambdas.put(entry, type == null ? List.of() : link(type));
      }
      for (ZipEntry entry : lambdas.keySet()) {
        ClassNode type = classes.get(entry.getName());
        byte[] content = type == null ? in.getInputStream(entry).readAllBytes() : bytes(type);
        write(out, entry.getName(), entry.getTimeLocal(), content);
        for (ClassNode lambda : lambdas.get(entry)) {
          write(out, lambda.name + ".class", entry.getTimeLocal(), bytes(lambda));
        }
      }
    }
    Files.move(next, jar, StandardCopyOption.REPLACE_EXISTING);
  }

  private static void write(ZipOutputStream out, String name, LocalDateTime time, byte[] content)
      throws IOException {
    ZipEntry entry = new ZipEntry(name);
    entry.setTimeLocal(time);
    out.putNextEntry(entry);
    out.write(content);
  }

  private static byte[] bytes(ClassNode type) {
    ClassWriter out = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.accept(out);
    return out.toByteArray();
  }

  /** Replaces the dynamic calls of a class, and returns the classes of its lambdas. */
  private List<ClassNode> link(ClassNode type) {
    List<ClassNode> lambdas = new ArrayList<>();
    ClassNode nest = type.nestHostClass == null ? type : classes.get(type.nestHostClass + ".class");
    for (MethodNode method : type.methods) {
      for (AbstractInsnNode instruction : method.instructions.toArray()) {
        if (!(instruction instanceof InvokeDynamicInsnNode site)) {
          continue;
        }
        if (isPlainLambda(site)) {
          ClassNode lambda = lambda(type.name + "$$L" + lambdas.size(), site);
          lambda.visitNestHost(nest.name);
          nest.visitNestMember(lambda.name);
          lambdas.add(lambda);
          method.instructions.set(
              site, new MethodInsnNode(INVOKESTATIC, lambda.name, "$new", site.desc));
        } else if (site.bsm.getOwner().equals("java/lang/runtime/ObjectMethods")) {
          if (site.name.equals("equals")) {
            writeEquals(emptied(method), Type.getObjectType(type.name), components(site));
          } else if (site.name.equals("hashCode")) {
            writeHashCode(emptied(method), components(site));
          }
        }
      }
    }
    return lambdas;
  }

  private boolean isPlainLambda(InvokeDynamicInsnNode site) {
    return site.bsm.getOwner().equals("java/lang/invoke/LambdaMetafactory")
        && site.bsm.getName().equals("metafactory")
        && ((Handle) site.bsmArgs[1]).getTag() != H_INVOKESPECIAL
        && !hasInitializer(Type.getReturnType(site.desc).getInternalName());
  }

  /** An interface's initializer could need the very lambda whose class waits for it. */
  private boolean hasInitializer(String name) {
    ClassNode type = classes.get(name + ".class");
    return type != null
        && (type.methods.stream().anyMatch(method -> method.name.equals("<clinit>"))
            || type.interfaces.stream().anyMatch(this::hasInitializer));
  }

  private static ClassNode lambda(String name, InvokeDynamicInsnNode site) {
    Type self = Type.getObjectType(name);
    Type face = Type.getReturnType(site.desc);
    Type[] captured = Type.getArgumentTypes(site.desc);
    ClassNode type = new ClassNode();
    type.visit(
        V17,
        ACC_FINAL | ACC_SUPER | ACC_SYNTHETIC,
        name,
        null,
        OBJECT.getInternalName(),
        new String[] {face.getInternalName()});

    Method constructor = new Method("<init>", Type.VOID_TYPE, captured);
    GeneratorAdapter code = method(type, ACC_PRIVATE, constructor);
    code.loadThis();
    code.invokeConstructor(OBJECT, new Method("<init>", "()V"));
    for (int i = 0; i < captured.length; i++) {
      type.visitField(ACC_PRIVATE | ACC_FINAL, "c" + i, captured[i].getDescriptor(), null, null);
      code.loadThis();
      code.loadArg(i);
      code.putField(self, "c" + i, captured[i]);
    }
    code.returnValue();

    // A lambda that captures nothing keeps its instance. No static initializer makes it, because
    // one that lacks heap or stack once leaves its class unusable.
    boolean single = captured.length == 0;
    code = method(type, ACC_STATIC, new Method("$new", site.desc));
    Label made = new Label();
    if (single) {
      type.visitField(ACC_PRIVATE | ACC_STATIC, "one", self.getDescriptor(), null, null);
      code.getStatic(self, "one", self);
      code.dup();
      code.ifNonNull(made);
      code.pop();
    }
    code.newInstance(self);
    code.dup();
    code.loadArgs();
    code.invokeConstructor(self, constructor);
    if (single) {
      code.dup();
      code.putStatic(self, "one", self);
      code.mark(made);
      code.visitFrame(F_NEW, 0, new Object[0], 1, new Object[] {name});
    }
    code.returnValue();

    Method implemented = new Method(site.name, ((Type) site.bsmArgs[0]).getDescriptor());
    writeCall(method(type, ACC_PUBLIC, implemented), self, site);
    return type;
  }

  /** The interface's method: it calls the target with the captured values and its arguments. */
  private static void writeCall(GeneratorAdapter code, Type self, InvokeDynamicInsnNode site) {
    Handle target = (Handle) site.bsmArgs[1];
    Type owner = Type.getObjectType(target.getOwner());
    List<Type> parameters = new ArrayList<>(List.of(Type.getArgumentTypes(target.getDesc())));
    Type result = Type.getReturnType(target.getDesc());
    int opcode = INVOKESTATIC;
    if (target.getTag() == H_NEWINVOKESPECIAL) {
      opcode = INVOKESPECIAL;
      result = owner;
      code.newInstance(owner);
      code.dup();
    } else if (target.getTag() != H_INVOKESTATIC) {
      opcode = target.isInterface() ? INVOKEINTERFACE : INVOKEVIRTUAL;
      parameters.add(0, owner);
    }
    Type[] captured = Type.getArgumentTypes(site.desc);
    for (int i = 0; i < captured.length; i++) {
      code.loadThis();
      code.getField(self, "c" + i, captured[i]);
    }
    Type[] erased = code.getArgumentTypes();
    Type[] actual = ((Type) site.bsmArgs[2]).getArgumentTypes();
    for (int i = 0; i < erased.length; i++) {
      code.loadArg(i);
      convert(code, erased[i], actual[i]);
      convert(code, actual[i], parameters.get(captured.length + i));
    }
    code.visitMethodInsn(
        opcode, target.getOwner(), target.getName(), target.getDesc(), target.isInterface());
    if (!code.getReturnType().equals(Type.VOID_TYPE)) {
      convert(code, result, code.getReturnType());
    }
    code.returnValue();
  }

  /** Widens, boxes, unboxes or casts the value on the stack. */
  private static void convert(GeneratorAdapter code, Type from, Type to) {
    if (from.equals(to)) {
      return;
    }
    if (BOXES.containsKey(from)) {
      Type primitive = BOXES.containsKey(to) ? to : unboxed(to, from);
      code.cast(from, primitive);
      if (!primitive.equals(to)) {
        code.valueOf(primitive);
      }
    } else if (BOXES.containsKey(to)) {
      Type primitive = unboxed(from, to);
      code.unbox(primitive);
      code.cast(primitive, to);
    } else {
      code.checkCast(to);
    }
  }

  private static Type unboxed(Type box, Type otherwise) {
    return BOXES.keySet().stream()
        .filter(primitive -> BOXES.get(primitive).equals(box))
        .findAny()
        .orElse(otherwise);
  }

  private static List<Handle> components(InvokeDynamicInsnNode site) {
    return List.of(site.bsmArgs).stream().skip(2).map(Handle.class::cast).toList();
  }

  /** Compares the last component first, as Java 17 does. */
  private static void writeEquals(GeneratorAdapter code, Type self, List<Handle> components) {
    Label equal = new Label();
    Label different = new Label();
    code.loadThis();
    code.loadArg(0);
    code.visitJumpInsn(IF_ACMPEQ, equal);
    code.loadArg(0);
    code.instanceOf(self);
    code.visitJumpInsn(IFEQ, different);
    for (int i = components.size() - 1; i >= 0; i--) {
      code.loadThis();
      Type type = get(code, components.get(i));
      code.loadArg(0);
      code.checkCast(self);
      get(code, components.get(i));
      if (!BOXES.containsKey(type)) {
        code.invokeStatic(OBJECTS, Method.getMethod("boolean equals(Object, Object)"));
        code.visitJumpInsn(IFEQ, different);
      } else {
        code.invokeStatic(
            BOXES.get(type), new Method("compare", Type.INT_TYPE, new Type[] {type, type}));
        code.visitJumpInsn(IFNE, different);
      }
    }
    for (Label end : List.of(equal, different)) {
      code.mark(end);
      code.visitFrame(
          F_NEW,
          2,
          new Object[] {self.getInternalName(), OBJECT.getInternalName()},
          0,
          new Object[0]);
      code.push(end == equal);
      code.returnValue();
    }
  }

  /** Gives the JVM's values, so that hash tables keep their order. */
  private static void writeHashCode(GeneratorAdapter code, List<Handle> components) {
    code.push(0);
    for (Handle component : components) {
      code.push(31);
      code.visitInsn(IMUL);
      code.loadThis();
      Type type = get(code, component);
      Type[] argument = {BOXES.containsKey(type) ? type : OBJECT};
      code.invokeStatic(
          BOXES.getOrDefault(type, OBJECTS), new Method("hashCode", Type.INT_TYPE, argument));
      code.visitInsn(IADD);
    }
    code.returnValue();
  }

  private static Type get(GeneratorAdapter code, Handle field) {
    code.visitFieldInsn(GETFIELD, field.getOwner(), field.getName(), field.getDesc());
    return Type.getType(field.getDesc());
  }

  private static GeneratorAdapter method(ClassNode type, int access, Method method) {
    return new GeneratorAdapter(access, method, null, null, type);
  }

  private static GeneratorAdapter emptied(MethodNode method) {
    method.instructions.clear();
    method.localVariables = null;
    return new GeneratorAdapter(method, method.access, method.name, method.desc);
  }
}
