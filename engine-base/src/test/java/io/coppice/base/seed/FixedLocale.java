package io.coppice.base.seed;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Runs a test or a class with this default locale, in place of the one that the seed draws. */
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface FixedLocale {
  /** The language tag of the locale. */
  String tag() default "en-US";

  /** Why the test cannot run with every locale. */
  String reason();
}
