package dev.cetera.bolt;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Selects the newest valid meta page of a file.
final class MetaPages {
    /// The first page size to try when searching for the second meta page, if the first one is invalid.
    private static final int MIN_PAGE_SIZE = 1024;

    private static final int PAGE_SIZES = 15;

    private MetaPages() {}

    /// Returns the valid meta with the highest transaction ID.
    ///
    /// @throws CorruptionException with the first page's error if neither is valid
    static Meta read(DiskFile file) throws IOException {
        if (file.size() < 2L * MIN_PAGE_SIZE) {
            throw new CorruptionException(file.path(), -1, "file size too small");
        }
        return switch (readAt(file, 0)) {
            case Meta.Decoded.Valid(var first) -> newer(first, readAt(file, first.pageSize()));
            case Meta.Decoded.Invalid(var reason) -> {
                var second = findSecondMeta(file);
                if (second == null) {
                    throw new CorruptionException(file.path(), 0, reason);
                }
                yield second;
            }
        };
    }

    /// Returns whether the first page has the magic number, or the second is valid.
    static boolean exist(DiskFile file) throws IOException {
        return !readAt(file, 0).equals(Meta.NO_MAGIC) || findSecondMeta(file) != null;
    }

    private static Meta newer(Meta first, Meta.Decoded other) {
        return other instanceof Meta.Decoded.Valid(var second) && second.txid() > first.txid() ? second : first;
    }

    private static @Nullable Meta findSecondMeta(DiskFile file) throws IOException {
        for (int i = 0; i < PAGE_SIZES; i++) {
            int pageSize = MIN_PAGE_SIZE << i;
            if (readAt(file, pageSize) instanceof Meta.Decoded.Valid(var meta) && meta.pageSize() == pageSize) {
                return meta;
            }
        }
        return null;
    }

    private static Meta.Decoded readAt(DiskFile file, long position) throws IOException {
        var bytes = ByteBuffer.allocate(Meta.SECTOR_BYTES);
        file.read(bytes, position);
        return Meta.decode(bytes.flip(), 0);
    }
}
