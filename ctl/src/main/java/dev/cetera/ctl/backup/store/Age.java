package dev.cetera.ctl.backup.store;

import com.exceptionfactory.jagged.DecryptingChannelFactory;
import com.exceptionfactory.jagged.PayloadException;
import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.UnsupportedRecipientStanzaException;
import com.exceptionfactory.jagged.framework.armor.ArmoredDecodingException;
import com.exceptionfactory.jagged.framework.armor.ArmoredDecryptingChannelFactory;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import dev.cetera.disk.CorruptionException;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.BufferUnderflowException;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The age file format with X25519 keys, by the library jagged. Stateless.
final class Age {
    private Age() {}

    static boolean isRecipient(String text) {
        try {
            encrypt(List.of(text), _ -> {}, OutputStream.nullOutputStream());
            return true;
        } catch (IOException | RuntimeException _) {
            return false;
        }
    }

    static boolean isIdentity(String text) {
        try {
            var _ = X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(text);
            return true;
        } catch (GeneralSecurityException | RuntimeException _) {
            return false;
        }
    }

    /// Writes an age file, and leaves `out` open. If `plain` throws, the file gets no final chunk and is invalid.
    static void encrypt(List<String> recipients, ObjectStore.Content plain, OutputStream out) throws IOException {
        var unclosed = new FilterOutputStream(out) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
            }

            @Override
            public void close() {}
        };
        try {
            var writers = new ArrayList<RecipientStanzaWriter>();
            for (var recipient : recipients) {
                writers.add(X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(recipient));
            }
            var channel =
                    new StandardEncryptingChannelFactory().newEncryptingChannel(Channels.newChannel(unclosed), writers);
            plain.writeTo(Channels.newOutputStream(channel));
            channel.close();
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot encrypt: " + e.getMessage(), e);
        }
    }

    /// Returns the plain bytes of an age file, or null if no identity fits.
    static @Nullable InputStream decrypt(List<String> identities, Path name, InputStream in, boolean armored)
            throws IOException {
        ReadableByteChannel channel;
        try {
            var readers = new ArrayList<RecipientStanzaReader>();
            for (var identity : identities) {
                readers.add(X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(identity));
            }
            DecryptingChannelFactory factory =
                    armored ? new ArmoredDecryptingChannelFactory() : new StandardDecryptingChannelFactory();
            channel = factory.newDecryptingChannel(Channels.newChannel(in), readers);
        } catch (UnsupportedRecipientStanzaException _) {
            return null;
        } catch (GeneralSecurityException
                | PayloadException
                | ArmoredDecodingException
                | BufferUnderflowException
                | IllegalArgumentException _) {
            throw new CorruptionException(name, -1, "damaged age header");
        }
        return new FilterInputStream(Channels.newInputStream(channel)) {
            @Override
            public int read() throws IOException {
                var singleByte = new byte[1];
                return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                try {
                    return super.read(buffer, offset, length);
                } catch (PayloadException | ArmoredDecodingException _) {
                    throw new CorruptionException(name, -1, "damaged or truncated encrypted data");
                }
            }
        };
    }
}
