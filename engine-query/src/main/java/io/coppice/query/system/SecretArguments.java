package io.coppice.query.system;

import io.coppice.language.text.Identifiers;
import io.coppice.language.text.Quoted;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.text.DataFormat;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Hides exactly the secrets that a definition can hold: the keys of ciphers and keyed hashes, the
 * passwords of {@code remote} and of a dictionary's source, and the keys, headers and queries of
 * {@code s3} and {@code url}. The text may also be an error that quotes such a call, or a string or
 * a name with one inside. Used once.
 */
final class SecretArguments {
  private static final String HIDDEN = "'[HIDDEN]'";

  /** Functions whose third and later arguments are a key and its companions. */
  private static final Set<String> CIPHERS =
      Set.of("encrypt", "decrypt", "trydecrypt", "aes_encrypt_mysql", "aes_decrypt_mysql", "hmac");

  private static final Pattern CANDIDATE =
      Pattern.compile("(?i)crypt|hmac|keyed|remote|password|s3|url");

  /** The named arguments of {@code s3} that are no secrets, and those that may be. */
  private static final Pattern PLAIN_NAMES =
      Pattern.compile("format|structure|compression\\w*|partition_\\w+");

  private static final Pattern SECRET_NAMES =
      Pattern.compile("secret_access_key|session_token|equals");
  private static final Pattern USER = Pattern.compile("(://(?:[^/:@]*:)?)[^/]*@");
  private static final Pattern QUERY = Pattern.compile("(?s)\\?.+");

  /** Strings inside strings, beyond which an inner one is hidden as a whole. */
  private static final int MAX_NESTING = 4;

  private final List<String> tokens = new ArrayList<>();

  /** The indexes of the tokens that are neither blank nor comments. */
  private final List<Integer> words = new ArrayList<>();

  /** The names in secret arguments, which may be aliases of the secret. */
  private final Set<String> aliases = new HashSet<>();

  private SecretArguments(String text) {
    for (int at = 0, end; at < text.length(); at = end) {
      end = Secrets.tokenEnd(text, at);
      if (!Character.isWhitespace(text.charAt(at)) && !Secrets.opensComment(text, at)) {
        words.add(tokens.size());
      }
      tokens.add(text.substring(at, end));
    }
  }

  static String mask(String text) {
    return mask(text, 0);
  }

  private static String mask(String text, int nesting) {
    return CANDIDATE.matcher(text).find() ? new SecretArguments(text).masked(nesting) : text;
  }

  /** An open bracket, with the function before it. */
  private static final class Call {
    final String name;
    final boolean insideSecret;
    final boolean insideSource;
    int argument;

    /** Whether it computes the address of {@code url}. */
    boolean insideAddress;

    /** For {@code s3}: whether the keys have ended, and whether this argument is no secret. */
    boolean afterKeys;

    boolean plain = true;

    /** The arguments of {@code remote} that may be the password: a table takes one or two. */
    int firstPassword = 4;

    int lastPassword = 4;

    Call(String name, boolean insideSecret, boolean insideSource) {
      this.name = name;
      this.insideSecret = insideSecret;
      this.insideSource = insideSource || name.equals("source");
    }

    boolean isRemote() {
      return name.equals("remote") || name.equals("remotesecure");
    }

    boolean atAddress() {
      return insideAddress || (argument == 0 && name.equals("url"));
    }

    /** Notes the first token of an argument of {@code s3}. */
    void beginArgument(String token) {
      String word = unquoted(token).replace("'", "");
      afterKeys |=
          word.matches("nosign|auto")
              || DataFormat.names(false).stream().anyMatch(word::equalsIgnoreCase);
      plain =
          (afterKeys || PLAIN_NAMES.matcher(word).matches())
              && !SECRET_NAMES.matcher(word).matches();
    }

    boolean atSecret() {
      return insideSecret
          || !plain
          || CIPHERS.contains(name) && argument >= 2
          || name.startsWith("siphash") && name.endsWith("keyed") && argument == 0
          || isRemote() && argument >= firstPassword && argument <= lastPassword;
    }
  }

  private String masked(int nesting) {
    List<Call> open = new ArrayList<>(List.of(new Call("", false, false)));
    String before = "";
    for (int index : words) {
      String token = tokens.get(index);
      if (token.isEmpty()) {
        continue; // the rest of a bare password
      }
      Call call = open.get(open.size() - 1);
      if (call.isRemote() && call.argument == 1) {
        notePassword(call, token, before);
      }
      if (call.name.equals("s3") && before.equals(",")) {
        call.beginArgument(token);
      }
      if (token.equals("(") || token.equals("[")) {
        String name = token.equals("(") ? unquoted(before) : "";
        open.add(
            new Call(
                name,
                call.atSecret()
                    || call.insideSource && name.equals("password")
                    || call.name.matches("url|s3") && name.equals("headers"),
                call.insideSource));
        open.get(open.size() - 1).insideAddress = call.atAddress();
      } else if ((token.equals(")") || token.equals("]")) && open.size() > 1) {
        open.remove(open.size() - 1);
      } else if (token.equals(",")) {
        call.argument++;
      } else if (call.insideSource && before.equalsIgnoreCase("PASSWORD")) {
        if (token.equals("=")) {
          continue;
        }
        tokens.set(index, hidden(token));
        for (int rest = index + 1;
            rest < tokens.size() && !tokens.get(rest).matches("[\\s()]");
            rest++) {
          tokens.set(rest, "");
        }
      } else if (call.atSecret() && isLiteral(token)) {
        tokens.set(index, hidden(token));
      } else if (call.atSecret()) {
        aliases.add(token);
      } else if (Secrets.isString(token)
          && (call.atAddress() || (call.name.equals("s3") && call.argument == 0))) {
        tokens.set(index, address(token, call.atAddress()));
      } else if ("'`\"".indexOf(token.charAt(0)) >= 0) {
        tokens.set(index, inside(token, nesting));
      }
      before = token;
    }
    hideAliased();
    return String.join("", tokens);
  }

  /**
   * A string with an address, without its password.
   *
   * @param hasQuery false where a question mark is a wildcard
   */
  private static String address(String token, boolean hasQuery) {
    String shown = USER.matcher(token).replaceAll("$1[HIDDEN]@");
    String closing =
        token.startsWith("$")
            ? token.substring(0, token.indexOf('$', 1) + 1)
            : token.substring(0, token.indexOf('\'') + 1);
    return hasQuery
        ? QUERY.matcher(shown).replaceFirst(Matcher.quoteReplacement("?[HIDDEN]" + closing))
        : shown;
  }

  private static void notePassword(Call remote, String token, String before) {
    if (token.contains(".") && !token.startsWith("`")) {
      remote.firstPassword = 3;
      remote.lastPassword = 3;
    } else if (token.equals("(") && !before.equalsIgnoreCase("currentDatabase")) {
      remote.firstPassword = 3;
      remote.lastPassword = FunctionCatalog.ordinary(before) ? 4 : 3;
    }
  }

  /** Hides the literals of each {@code expression AS name} whose name is used as a secret. */
  private void hideAliased() {
    for (int i = words.size() - 2; i > 0 && !aliases.isEmpty(); i--) {
      if (!word(i).equalsIgnoreCase("AS") || !aliases.contains(word(i + 1))) {
        continue;
      }
      for (int depth = 0; i > 0; i--) {
        String token = word(i - 1);
        depth += token.equals(")") ? 1 : token.equals("(") ? -1 : 0;
        if (depth < 0 || depth == 0 && token.matches("(?i),|WITH|SELECT")) {
          break;
        }
        if (isLiteral(token)) {
          tokens.set(words.get(i - 1), hidden(token));
        }
      }
    }
  }

  private String word(int index) {
    return tokens.get(words.get(index));
  }

  /** A string or a quoted name with the secrets inside it hidden. */
  private static String inside(String token, int nesting) {
    if (!token.contains("(")
        || !CANDIDATE.matcher(token).find()
        || Quoted.end(token, 0) != token.length()) {
      return token;
    }
    if (nesting == MAX_NESTING) {
      return HIDDEN;
    }
    String value = Quoted.value(token);
    String masked = mask(value, nesting + 1);
    return masked.equals(value)
        ? token
        : token.startsWith("'") ? Identifiers.quoteString(masked) : Identifiers.backQuote(masked);
  }

  private static String hidden(String token) {
    return token.startsWith("\\'") ? "\\'[HIDDEN]\\'" : HIDDEN;
  }

  private static boolean isLiteral(String token) {
    return Secrets.isString(token) || token.matches("(?s)[0-9\"].*");
  }

  private static String unquoted(String name) {
    return name.replace("`", "").replace("\"", "").toLowerCase(Locale.ROOT);
  }
}
