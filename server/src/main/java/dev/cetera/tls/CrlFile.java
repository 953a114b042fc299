package dev.cetera.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.x509.ReloadingFiles;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Holds the last readable version of a CRL file. Thread-safe.
final class CrlFile {
    static final CrlFile NONE = new CrlFile("");

    private final String path;

    @GuardedBy("this")
    private @Nullable ReloadingFiles<Crls> contents;

    private CrlFile(String path) {
        this.path = path;
    }

    /// Opens a file. As in etcd, it may be missing or without a list for now. An empty path revokes nothing.
    ///
    /// @throws TlsException if it has a damaged list
    static CrlFile open(String path) throws TlsException {
        var file = new CrlFile(path);
        try {
            var _ = file.lists();
        } catch (CrlReader.DamagedException e) {
            throw e;
        } catch (TlsException _) {
            // Each use tries again.
        }
        return file;
    }

    boolean isSet() {
        return !path.isEmpty();
    }

    /// Returns the same instance until the file changes.
    ///
    /// @throws TlsException if the file has never been readable
    synchronized Crls lists() throws TlsException {
        if (!isSet()) {
            return Crls.NONE;
        }
        if (contents == null) {
            contents = PemFiles.reloading(List.of(path), () -> CrlReader.read(path));
        }
        return contents.now();
    }

    /// Like [#lists], but a file that has never been readable revokes nothing.
    Crls listsOrNone() {
        try {
            return lists();
        } catch (TlsException _) {
            return Crls.NONE;
        }
    }
}
