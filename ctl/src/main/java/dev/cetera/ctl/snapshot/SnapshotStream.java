package dev.cetera.ctl.snapshot;

import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.Arrays;

/// Passes a snapshot through, and checks it against the SHA-256 at its end. Confined to one thread.
public final class SnapshotStream extends InputStream {
    private final InputStream in;
    private final MessageDigest digest;

    /// The last bytes read, which are not in the digest because they may be the hash.
    private byte[] tail = new byte[0];

    private long size;

    /// Creates a stream.
    ///
    /// @param expectedBytes selects the implementation of the hash
    public SnapshotStream(InputStream in, long expectedBytes) {
        this.digest = SnapshotFile.sha256(expectedBytes);
        this.in = in;
    }

    @Override
    public int read() throws IOException {
        var singleByte = new byte[1];
        return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        int count = in.read(buffer, offset, length);
        if (count > 0) {
            var joined = Arrays.copyOf(tail, tail.length + count);
            System.arraycopy(buffer, offset, joined, tail.length, count);
            int contentLength = Math.max(0, joined.length - digest.getDigestLength());
            digest.update(joined, 0, contentLength);
            tail = Arrays.copyOfRange(joined, contentLength, joined.length);
            size += count;
        }
        return count;
    }

    /// Checks the stream, which has been read to its end.
    ///
    /// @throws IOException if the hash is missing or wrong
    public void checkHash() throws IOException {
        SnapshotFile.requireHash(size);
        SnapshotFile.requireEqual(digest.digest(), tail, size);
    }
}
