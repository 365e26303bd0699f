package io.coppice.architecture;

import io.coppice.base.check.Internal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javassist.bytecode.AccessFlag;
import javassist.bytecode.AnnotationsAttribute;
import javassist.bytecode.AttributeInfo;
import javassist.bytecode.ClassFile;
import javassist.bytecode.ExceptionsAttribute;
import javassist.bytecode.SignatureAttribute;

/**
 * The types that a release promises: the public types of the "Public API" packages, and the types
 * that their signatures name. Types and members that are marked {@link Internal} are not promised.
 */
final class PublicApi {
  private static final Pattern NAMED_TYPE = Pattern.compile("L([\\w/$]+)[;<]");

  private PublicApi() {}

  /** The packages of the checkout that are marked as "Public API". */
  static Set<String> packages() {
    return ProjectModule.all().stream()
        .flatMap(module -> module.sources().stream())
        .filter(file -> file.endsWith("package-info.java"))
        .map(ProjectModule::text)
        .filter(ApiJavadoc::marksApi)
        .map(text -> text.replaceFirst("(?s).*\npackage ([\\w.]+);.*", "$1"))
        .collect(Collectors.toSet());
  }

  /**
   * The promised ones of {@code types}. A type comes with its supertypes and its outer class, which
   * the comparison needs. Internal members are removed from the arguments.
   */
  static List<ClassFile> among(List<ClassFile> types, Set<String> packages) {
    for (ClassFile type : types) {
      type.getFields().removeIf(field -> isInternal(field.getAttributes()));
      // An abstract method stays, or the comparison would take it for one that implementers lack.
      type.getMethods()
          .removeIf(
              method ->
                  isInternal(method.getAttributes())
                      && (method.getAccessFlags() & AccessFlag.ABSTRACT) == 0);
    }
    Map<String, ClassFile> byName =
        types.stream().collect(Collectors.toMap(ClassFile::getName, type -> type));
    Deque<String> open = new ArrayDeque<>();
    for (ClassFile type : types) {
      String name = type.getName();
      if (packages.contains(name.substring(0, name.lastIndexOf('.'))) && isPublic(name, byName)) {
        open.add(name);
        open.addAll(namedBy(type));
      }
    }
    Set<String> promised = new HashSet<>();
    while (!open.isEmpty()) {
      ClassFile type = byName.get(open.remove());
      if (type != null && promised.add(type.getName())) {
        open.add(outer(type.getName()));
        open.add(type.getSuperclass());
        open.addAll(List.of(type.getInterfaces()));
      }
    }
    return types.stream().filter(type -> promised.contains(type.getName())).toList();
  }

  /** The name of the class that declares a class, or the name of a top-level class itself. */
  private static String outer(String name) {
    return name.replaceFirst("\\$[^$]*$", "");
  }

  private static boolean isPublic(String name, Map<String, ClassFile> byName) {
    return AccessFlag.isPublic(byName.get(name).getAccessFlags())
        && !isInternal(byName.get(name).getAttributes())
        && (outer(name).equals(name) || isPublic(outer(name), byName));
  }

  private static boolean isInternal(List<AttributeInfo> attributes) {
    return attributes.stream()
        .anyMatch(
            attribute ->
                attribute instanceof AnnotationsAttribute annotations
                    && annotations.getAnnotation(Internal.class.getName()) != null);
  }

  private static boolean isVisible(int flags) {
    return AccessFlag.isPublic(flags) || AccessFlag.isProtected(flags);
  }

  private static List<String> namedBy(ClassFile type) {
    List<String> names = new ArrayList<>(namedBy("", type.getAttributes()));
    type.getFields().stream()
        .filter(field -> isVisible(field.getAccessFlags()))
        .forEach(field -> names.addAll(namedBy(field.getDescriptor(), field.getAttributes())));
    type.getMethods().stream()
        .filter(method -> isVisible(method.getAccessFlags()))
        .forEach(method -> names.addAll(namedBy(method.getDescriptor(), method.getAttributes())));
    return names;
  }

  private static List<String> namedBy(String descriptor, List<AttributeInfo> attributes) {
    List<String> names = new ArrayList<>();
    StringBuilder signatures = new StringBuilder(descriptor);
    for (AttributeInfo attribute : attributes) {
      if (attribute instanceof SignatureAttribute generic) {
        signatures.append(generic.getSignature());
      } else if (attribute instanceof ExceptionsAttribute thrown) {
        names.addAll(List.of(thrown.getExceptions()));
      }
    }
    NAMED_TYPE
        .matcher(signatures)
        .results()
        .forEach(found -> names.add(found.group(1).replace('/', '.')));
    return names;
  }
}
