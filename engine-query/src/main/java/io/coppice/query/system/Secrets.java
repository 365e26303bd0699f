package io.coppice.query.system;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Hides passwords and keys in the texts of statements and errors, which other users can read. It
 * works on text, so also on statements that are not supported or are cut short. Stateless.
 */
public final class Secrets {
  private static final String HIDDEN = "'[HIDDEN]'";

  /** Functions and engines whose strings are hidden, except for the first argument. */
  private static final Set<String> AFTER_FIRST =
      words(
          "aes_decrypt_mysql aes_encrypt_mysql arrowflight cluster clusterallreplicas cosn"
              + " datalakecatalog decrypt deltalake deltalakecluster encrypt gcs hmac hudi"
              + " hudicluster iceberg icebergcluster icebergs3 icebergs3cluster materializedmysql"
              + " materializedpostgresql mongodb mysql oss postgresql redis remote remotesecure s3"
              + " s3cluster s3queue trydecrypt url urlcluster ytsaurus");

  /** Those whose first argument may be a connection string with a secret in it. */
  private static final Set<String> ALL =
      words(
          "azureblobstorage azureblobstoragecluster azurequeue deltalakeazure icebergazure jdbc"
              + " odbc");

  /** The word before a secret, as in {@code password = '…'}. */
  private static final Pattern KEY =
      Pattern.compile(
          "\\w*(password|passwd|secret|secret_access_key|account_key|session_token|auth_token)");

  private static final Pattern IN_URL = Pattern.compile("(://[^/:@\\s']{0,256}:)[^@\\s']{1,1024}@");

  private static final Pattern IN_QUERY_STRING =
      Pattern.compile(
          "(?i)([?&][\\w-]{0,32}(?:signature|token|password|credential)=)[^&\\s']{1,4096}");

  /** A syntax error that quotes a string, whose statement may not be known. */
  private static final Pattern UNEXPECTED_STRING =
      Pattern.compile("(column \\d+: found )'['$].*'(?=, expected)");

  private static final Pattern HEREDOC = Pattern.compile("\\$\\w{0,64}\\$");

  private Secrets() {}

  private static Set<String> words(String text) {
    return Set.of(text.split(" "));
  }

  /** The text with {@code '[HIDDEN]'} in the place of each secret. */
  public static String mask(String text) {
    return mask(UNEXPECTED_STRING.matcher(text).replaceFirst("$1" + HIDDEN), new ArrayList<>());
  }

  /** As {@link #mask(String)} for an error, which may quote a secret of its statement alone. */
  public static String mask(String message, String statement) {
    List<String> secrets = new ArrayList<>();
    mask(statement, secrets);
    String masked = mask(message);
    for (int i = 0; i < Math.min(secrets.size(), 100); i++) {
      String secret = secrets.get(i);
      masked = masked.replace(secret, HIDDEN);
      if (secret.startsWith("$")) {
        masked = masked.replace(secret.split("[^\\w$]", 2)[0], HIDDEN); // the lexer reads a name
      }
    }
    return masked;
  }

  private static String mask(String text, List<String> secrets) {
    StringBuilder out = new StringBuilder();
    String word = "";
    boolean identified = false; // after IDENTIFIED, all strings are passwords or their hashes
    int depth = 0; // of brackets inside a call with secrets
    boolean hiding = false;
    int at = 0;
    while (at < text.length()) {
      char c = text.charAt(at);
      int end = tokenEnd(text, at);
      boolean string = isString(text.substring(at, end));
      if (string && (hiding || identified || KEY.matcher(word).matches())) {
        secrets.add(text.substring(at, end));
        out.append(HIDDEN);
      } else {
        out.append(text, at, end);
      }
      if (c == '(' && (depth > 0 || AFTER_FIRST.contains(word) || ALL.contains(word))) {
        hiding |= ALL.contains(word);
        depth++;
      } else if (c == ')' && depth > 0) {
        hiding &= --depth > 0;
      } else if (c == ',' && depth > 0) {
        hiding = true;
      }
      if (Character.isJavaIdentifierPart(c) || c == '`') {
        word = text.substring(at, end).replace("`", "").toLowerCase(Locale.ROOT);
        identified |= word.equals("identified");
      } else if (!Character.isWhitespace(c) && c != '=' && !opensComment(text, at)) {
        word = "";
      }
      at = end;
    }
    return IN_QUERY_STRING
        .matcher(IN_URL.matcher(SecretArguments.mask(out.toString())).replaceAll("$1[HIDDEN]@"))
        .replaceAll("$1[HIDDEN]");
  }

  /**
   * A definition, or a text that quotes one, without the keys and passwords that a definition can
   * hold. All else stays.
   */
  public static String maskDefinition(String text) {
    return SecretArguments.mask(text);
  }

  /** The value of a setting, whose name may say that it is a secret. */
  static String maskSetting(String name, String value) {
    return KEY.matcher(name.toLowerCase(Locale.ROOT)).matches() ? "[HIDDEN]" : mask(value);
  }

  /** Whether a token is a string: in quotes, which may be escaped, or between tags like $x$. */
  static boolean isString(String token) {
    return token.length() > 1
        && (token.startsWith("'") || token.startsWith("\\'") || HEREDOC.matcher(token).lookingAt());
  }

  /** The apostrophe of "can't" or "view's" in a message opens none. */
  private static boolean opensString(String text, int at) {
    return text.charAt(at) == '\''
        && !(at > 0
            && Character.isLetter(text.charAt(at - 1))
            && (text.startsWith("t ", at + 1) && text.charAt(at - 1) == 'n'
                || text.startsWith("s ", at + 1)
                || text.startsWith(" ", at + 1) && text.charAt(at - 1) == 's'));
  }

  static boolean opensComment(String text, int at) {
    return text.startsWith("--", at) || text.startsWith("/*", at) || text.startsWith("# ", at);
  }

  static int tokenEnd(String text, int at) {
    char c = text.charAt(at);
    if (opensComment(text, at)) {
      return after(text, c == '/' ? "*/" : "\n", at + 2);
    }
    if (c == '$') {
      Matcher tag = HEREDOC.matcher(text).region(at, text.length());
      if (tag.lookingAt()) {
        return after(text, tag.group(), tag.end());
      }
    }
    if (text.startsWith("\\'", at)) {
      int end = at + 2;
      while (end < text.length() && !text.startsWith("\\'", end)) {
        end += text.startsWith("\\\\\\", end) ? 4 : text.charAt(end) == '\\' ? 2 : 1;
      }
      return Math.min(text.length(), end + 2);
    }
    int end = at + 1;
    if (opensString(text, at) || c == '`' || c == '"') {
      while (end < text.length()) {
        boolean doubled = end + 1 < text.length() && text.charAt(end + 1) == c;
        if (text.charAt(end) == c && !doubled) {
          return end + 1;
        }
        end += text.charAt(end) == '\\' || text.charAt(end) == c ? 2 : 1;
      }
      return text.length();
    }
    while (Character.isJavaIdentifierPart(c)
        && end < text.length()
        && Character.isJavaIdentifierPart(text.charAt(end))) {
      end++;
    }
    return end;
  }

  private static int after(String text, String closing, int from) {
    int found = text.indexOf(closing, from);
    return found < 0 ? text.length() : found + closing.length();
  }
}
