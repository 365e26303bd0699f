package io.coppice.architecture.ci;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/** Reads the declarations of a source file that other files can see. */
final class Declarations {
  /**
   * A declaration without its body.
   *
   * @param type the simple name of the class
   * @param member the name that a user of the declaration has in its code. It is the class's name
   *     for a change that may concern every user: the header, constructors, enum constants, record
   *     components and abstract methods.
   */
  record Declaration(String type, String member, String text) {}

  private final JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
  private final JavaFileManager files = javac.getStandardFileManager(null, null, null);

  /** The declarations that only one of two versions of a file has. */
  Set<Declaration> differences(String before, String after) {
    Set<Declaration> old = of(before);
    Set<Declaration> now = of(after);
    Set<Declaration> different = new HashSet<>(old);
    different.addAll(now);
    different.removeIf(each -> old.contains(each) && now.contains(each));
    return different;
  }

  private Set<Declaration> of(String source) {
    JavaFileObject file =
        new SimpleJavaFileObject(URI.create("string:///Source.java"), JavaFileObject.Kind.SOURCE) {
          @Override
          public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return source;
          }
        };
    Set<Declaration> found = new HashSet<>();
    try {
      ((JavacTask) javac.getTask(null, files, null, null, null, List.of(file)))
          .parse()
          .forEach(unit -> unit.getTypeDecls().forEach(type -> add(type, found)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return found;
  }

  private static void add(Tree tree, Set<Declaration> found) {
    if (!(tree instanceof ClassTree type) || has(type.getModifiers(), Modifier.PRIVATE)) {
      return;
    }
    String name = type.getSimpleName().toString();
    String header =
        text(
            type.getKind(),
            type.getModifiers(),
            type.getTypeParameters(),
            type.getExtendsClause(),
            type.getImplementsClause(),
            type.getPermitsClause());
    found.add(new Declaration(name, name, header));
    for (Tree member : type.getMembers()) {
      if (member instanceof MethodTree method && !has(method.getModifiers(), Modifier.PRIVATE)) {
        boolean concernsAll = method.getReturnType() == null || method.getBody() == null;
        String signature =
            text(
                method.getModifiers(),
                method.getTypeParameters(),
                method.getReturnType(),
                method.getName(),
                method.getParameters(),
                method.getThrows());
        found.add(
            new Declaration(name, concernsAll ? name : method.getName().toString(), signature));
      } else if (member instanceof VariableTree field) {
        boolean isStatic = has(field.getModifiers(), Modifier.STATIC);
        boolean constant =
            type.getKind() == Tree.Kind.ENUM
                && isStatic
                && field.getInitializer() instanceof NewClassTree;
        if (constant || (type.getKind() == Tree.Kind.RECORD && !isStatic)) {
          found.add(
              new Declaration(
                  name, name, text(field.getModifiers(), field.getType(), field.getName())));
        } else if (!has(field.getModifiers(), Modifier.PRIVATE)) {
          found.add(new Declaration(name, field.getName().toString(), field.toString()));
        }
      } else {
        add(member, found);
      }
    }
  }

  private static boolean has(ModifiersTree modifiers, Modifier modifier) {
    return modifiers.getFlags().contains(modifier);
  }

  private static String text(Object... parts) {
    return Arrays.toString(parts);
  }
}
