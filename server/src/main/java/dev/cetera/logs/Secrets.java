package dev.cetera.logs;

import java.util.regex.Pattern;

/// Hides the secrets that can be recognized in any text, because errors quote the setting that caused them. Stateless.
public final class Secrets {
    private static final String HIDDEN = "[hidden]";

    /// A password may contain any character, but is not a port that a path or a further URL follows.
    private static final Pattern URL_PASSWORD =
            Pattern.compile("(://[^\\s/:]{0,256}:)(?!\\d+[/,])(?:(?!://)[^\\s\"]){1,256}@");

    /// The contents of a key file, given in place of its path.
    private static final Pattern PRIVATE_KEY =
            Pattern.compile("(?s)-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----.*?(-----END [A-Z ]*-----|\\z)");

    private Secrets() {}

    /// Returns the text without the passwords of URLs, and without private keys.
    public static String hide(String text) {
        var result = text.contains("PRIVATE KEY") ? PRIVATE_KEY.matcher(text).replaceAll(HIDDEN) : text;
        return result.contains("@") ? URL_PASSWORD.matcher(result).replaceAll("$1" + HIDDEN + "@") : result;
    }
}
