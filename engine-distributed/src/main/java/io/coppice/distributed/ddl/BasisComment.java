package io.coppice.distributed.ddl;

import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.SettingKey;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Carries {@code coppice_translation_basis} in an entry. A host fails an entry with a setting that
 * it does not know, so this is the comment {@code coppice_v1 basis VALUE}, behind those of {@link
 * LossPermissions}. Stateless.
 */
final class BasisComment {
  private static final SettingKey<String> KEY = ChangeKeys.COPPICE_TRANSLATION_BASIS;
  private static final Pattern COMMENT =
      Pattern.compile("/\\* coppice_v1 basis ([a-z0-9 ]+) \\*/ ");

  private BasisComment() {}

  static void copy(Map<String, Literal> from, Map<String, Literal> to) {
    if (!of(from).isEmpty()) {
      to.put(KEY.name(), from.get(KEY.name()));
    }
  }

  static Map<String, Literal> without(Map<String, Literal> settings) {
    Map<String, Literal> others = new LinkedHashMap<>(settings);
    others.remove(KEY.name());
    return others;
  }

  /** Empty for a value that no server has made, which might end the comment. */
  static String of(Map<String, Literal> settings) {
    String comment = "/* coppice_v1 basis " + KEY.in(settings) + " */ ";
    return COMMENT.matcher(comment).matches() ? comment : "";
  }

  /** Adds the value to some settings, and returns the query behind the comment. */
  static String read(String text, Map<String, Literal> settings) {
    Matcher comment = COMMENT.matcher(text);
    if (!comment.lookingAt()) {
      return text;
    }
    settings.put(KEY.name(), new Literal.StringLiteral(comment.group(1)));
    return text.substring(comment.end());
  }
}
