package io.coppice.query.statement;

import io.coppice.engine.ddl.TableRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Label;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;

/**
 * Loads a second copy of Coppice that counts its steps: each call of a method and each turn of a
 * loop. The count does not depend on the JIT, and sees a search that allocates nothing. The copy
 * can also run a method of {@link SlowMethods} in the place of its own.
 */
public final class StepCounter extends ClassLoader {
  private static final String SELF = Type.getInternalName(StepCounter.class);
  private static final List<String> METHODS = new ArrayList<>();

  /** By method. Threads may lose a count, so the engine under test has one. */
  private static final long[] STEPS = new long[1 << 17];

  private static volatile Set<String> planted = Set.of();

  StepCounter() {
    super(StepCounter.class.getClassLoader());
    // Its assertion walks all tables.
    setClassAssertionStatus(TableRegistry.class.getName(), false);
  }

  public static void step(int method) {
    STEPS[method]++;
  }

  public static boolean isPlanted(String method) {
    return planted.contains(method);
  }

  static void plant(String... methods) {
    planted = Set.of(methods);
  }

  public static void reset() {
    Arrays.fill(STEPS, 0);
  }

  /** The steps since the last reset, by method. */
  public static synchronized Map<String, Long> steps() {
    Map<String, Long> steps = new HashMap<>();
    for (int i = 0; i < METHODS.size(); i++) {
      if (STEPS[i] > 0) {
        steps.merge(METHODS.get(i), STEPS[i], Long::sum);
      }
    }
    return steps;
  }

  /** What a job has cost. Both copies of Coppice share this class. */
  public record Cost(Map<String, Long> stepsByMethod, long fileOperations, long allocatedBytes) {
    long steps() {
      return stepsByMethod.values().stream().mapToLong(Long::longValue).sum();
    }
  }

  /** How the test calls the copy. */
  public interface Trials {
    Cost run(String script, String dimension, int size) throws IOException;
  }

  private static synchronized int number(String method) {
    METHODS.add(method);
    return METHODS.size() - 1;
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    if (!name.startsWith("io.coppice.") || name.startsWith(StepCounter.class.getName())) {
      return super.loadClass(name, resolve);
    }
    Class<?> known = findLoadedClass(name);
    if (known != null) {
      return known;
    }
    try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (file == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] code =
          name.contains(".disk.sim.")
              ? file.readAllBytes()
              : counting(file.readAllBytes(), name.substring(name.lastIndexOf('.') + 1));
      return defineClass(name, code, 0, code.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static byte[] counting(byte[] code, String owner) {
    ClassWriter out = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    new ClassReader(code)
        .accept(
            new ClassVisitor(Opcodes.ASM9, out) {
              @Override
              public MethodVisitor visitMethod(
                  int access, String name, String type, String generic, String[] thrown) {
                return new Counting(
                    super.visitMethod(access, name, type, generic, thrown), owner + "." + name);
              }
            },
            0);
    return out.toByteArray();
  }

  private static final class Counting extends MethodVisitor {
    private final String method;
    private final int number;
    private final Set<Label> passed = new HashSet<>();

    Counting(MethodVisitor out, String method) {
      super(Opcodes.ASM9, out);
      this.method = method;
      this.number = number(method);
    }

    @Override
    public void visitCode() {
      super.visitCode();
      SlowMethods.replacing(method).ifPresent(this::forwardIfPlanted);
      count();
    }

    private void forwardIfPlanted(Method slow) {
      Label sound = new Label();
      mv.visitLdcInsn(method);
      mv.visitMethodInsn(Opcodes.INVOKESTATIC, SELF, "isPlanted", "(Ljava/lang/String;)Z", false);
      mv.visitJumpInsn(Opcodes.IFEQ, sound);
      for (int i = 0; i < slow.getParameterCount(); i++) {
        mv.visitVarInsn(Opcodes.ALOAD, i);
      }
      mv.visitMethodInsn(
          Opcodes.INVOKESTATIC,
          Type.getInternalName(SlowMethods.class),
          slow.getName(),
          Type.getMethodDescriptor(slow),
          false);
      mv.visitInsn(Type.getReturnType(slow).getOpcode(Opcodes.IRETURN));
      mv.visitLabel(sound);
      mv.visitFrame(Opcodes.F_SAME, 0, null, 0, null);
    }

    @Override
    public void visitLabel(Label label) {
      passed.add(label);
      super.visitLabel(label);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
      if (passed.contains(target)) {
        count();
      }
      super.visitJumpInsn(opcode, target);
    }

    private void count() {
      mv.visitLdcInsn(number);
      mv.visitMethodInsn(Opcodes.INVOKESTATIC, SELF, "step", "(I)V", false);
    }
  }
}
