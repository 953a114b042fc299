package dev.cetera.ctl.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.golang.GoStrconv;
import java.util.List;
import java.util.Locale;

/// Encrypts objects to age recipients, or leaves them as they are if there are none. Immutable.
public final class Encryption {
    public static final Encryption NONE = new Encryption(List.of());

    private final List<String> recipients;

    private Encryption(List<String> recipients) {
        this.recipients = recipients;
    }

    /// Returns the encryption to these X25519 public keys.
    ///
    /// @throws IllegalArgumentException if one is invalid
    public static Encryption forRecipients(List<String> recipients) {
        for (var recipient : recipients) {
            if (recipient.toUpperCase(Locale.ROOT).contains(Decryption.IDENTITY_PREFIX)) {
                throw new IllegalArgumentException("got a private key; give the public key, which starts with age1");
            }
            if (recipient.startsWith("age1pq1")) {
                throw new IllegalArgumentException("post-quantum keys are not supported; run age-keygen without -pq");
            }
            if (!Age.isRecipient(recipient)) {
                throw new IllegalArgumentException(
                        GoStrconv.quote(recipient) + " is not an X25519 public key as age-keygen prints it (age1...)");
            }
        }
        return new Encryption(recipients.stream().distinct().sorted().toList());
    }

    public boolean isEnabled() {
        return !recipients.isEmpty();
    }

    /// Returns the recipients as bytes that do not depend on their order. An age file does not reveal them.
    public byte[] recipientBytes() {
        return String.join(",", recipients).getBytes(UTF_8);
    }

    /// Returns the content that is stored for `plain`.
    public ObjectStore.Content encrypt(ObjectStore.Content plain) {
        return isEnabled() ? out -> Age.encrypt(recipients, plain, out) : plain;
    }
}
