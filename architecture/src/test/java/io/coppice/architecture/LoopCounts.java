package io.coppice.architecture;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Loads Coppice's classes anew, and counts the iterations of the loops of some. A loop is named by
 * its class, its method and a line, as in {@code NumberFolds.sum:41}.
 */
public final class LoopCounts extends ClassLoader {
  private static final ThreadLocal<long[]> OWN = ThreadLocal.withInitial(LoopCounts::ofNewThread);
  private static final List<long[]> OF_THREADS = new CopyOnWriteArrayList<>();
  private static final List<String> LOOPS = new ArrayList<>();

  private final Predicate<String> counted;
  private final Map<String, byte[]> rewritten = new ConcurrentHashMap<>();

  /** Counts in the classes with some simple names, and in their nested classes. */
  LoopCounts(Predicate<String> counted) {
    super(LoopCounts.class.getClassLoader());
    this.counted = counted;
  }

  /** Called by the code that is loaded. */
  public static void count(int loop) {
    OWN.get()[loop]++;
  }

  private static long[] ofNewThread() {
    long[] counts = new long[1 << 16];
    OF_THREADS.add(counts);
    return counts;
  }

  /** The iterations of each loop of the classes that have been loaded. */
  static Map<String, Long> iterations() {
    Map<String, Long> all = new TreeMap<>();
    synchronized (LOOPS) {
      for (int i = 0; i < LOOPS.size(); i++) {
        for (long[] counts : OF_THREADS) {
          all.merge(LOOPS.get(i), counts[i], Long::sum);
        }
      }
    }
    return all;
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.startsWith("io.coppice.") || name.equals(LoopCounts.class.getName())) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
        if (in == null) {
          throw new ClassNotFoundException(name);
        }
        byte[] bytes = in.readAllBytes();
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }

  /** The copies of a class of loops are made from these bytes, so they count too. */
  @Override
  public InputStream getResourceAsStream(String path) {
    InputStream in = super.getResourceAsStream(path);
    String name = path.substring(path.lastIndexOf('/') + 1).replaceFirst("[$.].*", "");
    if (in == null || !path.endsWith(".class") || !counted.test(name)) {
      return in;
    }
    try (in) {
      byte[] original = in.readAllBytes();
      return new ByteArrayInputStream(
          rewritten.computeIfAbsent(path, key -> counting(original, name)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] counting(byte[] original, String className) {
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    ClassVisitor rewriter =
        new ClassVisitor(Opcodes.ASM9, writer) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] exceptions) {
            return new BackwardJumps(
                super.visitMethod(access, name, descriptor, signature, exceptions),
                className + "." + name);
          }
        };
    new ClassReader(original).accept(rewriter, 0);
    return writer.toByteArray();
  }

  /** Adds a count before each jump to an earlier instruction. */
  private static final class BackwardJumps extends MethodVisitor {
    private final String method;
    private final Map<Label, Integer> lines = new IdentityHashMap<>();
    private int line;

    BackwardJumps(MethodVisitor next, String method) {
      super(Opcodes.ASM9, next);
      this.method = method;
    }

    @Override
    public void visitLabel(Label label) {
      lines.put(label, line);
      super.visitLabel(label);
    }

    @Override
    public void visitLineNumber(int number, Label start) {
      line = number;
      lines.put(start, number);
      super.visitLineNumber(number, start);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
      if (lines.containsKey(target)) {

        synchronized (LOOPS) {
          super.visitLdcInsn(LOOPS.size());
          LOOPS.add(method + ":" + lines.get(target));
        }
        super.visitMethodInsn(
            Opcodes.INVOKESTATIC, Type.getInternalName(LoopCounts.class), "count", "(I)V", false);
      }
      super.visitJumpInsn(opcode, target);
    }
  }
}
