package dev.cetera.bolt;

/// The options for creating and writing a bolt file.
///
/// @param pageSize the page size of a new file in bytes, a power of two from 1024 to 65536; an existing file keeps its
///     own
/// @param pageMapFromBytes the file size from which commits store a map of the pages in use, so that opening the
///     file need not read them all. A file that has a map keeps it at any size. Not for [FreelistForm#STORED].
public record BoltOptions(int pageSize, FreelistForm freelist, ShrinkPolicy shrinkPolicy, long pageMapFromBytes) {
    public static final BoltOptions DEFAULTS =
            new BoltOptions(4096, FreelistForm.NOT_STORED, ShrinkPolicy.NEVER, 64 << 20);

    public BoltOptions {
        if (pageSize < 1024 || pageSize > 65536 || Integer.bitCount(pageSize) != 1) {
            throw new IllegalArgumentException("page size " + pageSize + " is not a power of two from 1024 to 65536");
        }
    }

    public BoltOptions withPageSize(int bytes) {
        return new BoltOptions(bytes, freelist, shrinkPolicy, pageMapFromBytes);
    }

    public BoltOptions withFreelist(FreelistForm form) {
        return new BoltOptions(pageSize, form, shrinkPolicy, pageMapFromBytes);
    }

    public BoltOptions withShrinkPolicy(ShrinkPolicy policy) {
        return new BoltOptions(pageSize, freelist, policy, pageMapFromBytes);
    }

    public BoltOptions withPageMapFrom(long bytes) {
        return new BoltOptions(pageSize, freelist, shrinkPolicy, bytes);
    }
}
