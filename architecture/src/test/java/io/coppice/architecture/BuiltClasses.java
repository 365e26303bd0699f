package io.coppice.architecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.lang.ref.SoftReference;

/** The classes of {@link ProjectModule#built}. The guards share them, because an import is slow. */
final class BuiltClasses {
  /** Soft, because the classes take much of the heap that other tests need. */
  private static SoftReference<JavaClasses> imported = new SoftReference<>(null);

  private BuiltClasses() {}

  static synchronized JavaClasses get() {
    JavaClasses classes = imported.get();
    if (classes == null) {
      classes =
          new ClassFileImporter()
              .importPaths(ProjectModule.built().stream().map(ProjectModule::classes).toList());
      imported = new SoftReference<>(classes);
    }
    return classes;
  }
}
