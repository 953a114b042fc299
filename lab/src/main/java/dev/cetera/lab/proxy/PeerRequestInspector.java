package dev.cetera.lab.proxy;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Inspects the requests on a peer connection to identify the sender and to detect snapshots.
///
/// Not every request names its sender (version requests do not), and connections are reused, so the scan continues
/// until one does. Requests are not parsed; the raw bytes are searched for the header as they arrive.
///
/// Confined to the reading thread, except for [#carriesSnapshot].
final class PeerRequestInspector {
    private static final String SENDER_HEADER = "\r\nx-server-from:";
    private static final String LEASE_REQUEST = "POST /leases";
    private static final String TLS_HANDSHAKE = "\026\003";
    private static final String SNAPSHOT_REQUEST = "post /raft/snapshot ";
    private static final String RESUMABLE_SNAPSHOT_REQUEST = "post /raft/snapshot/parts ";

    /// The characters kept from the previous chunk, enough to match a header that spans two chunks.
    private static final int OVERLAP = 64;

    private String tail = "";
    private @Nullable String senderId;
    private @Nullable String unreportedSenderId;
    private volatile boolean hasSnapshot;
    private boolean unreportedSnapshot;

    /// Returns whether the bytes start a lease request or a TLS handshake, neither of which names its sender.
    static boolean hidesSender(byte[] bytes, int length) {
        var start = new String(bytes, 0, Math.min(length, LEASE_REQUEST.length()), StandardCharsets.ISO_8859_1);
        return start.equals(LEASE_REQUEST) || start.startsWith(TLS_HANDSHAKE);
    }

    void inspect(byte[] bytes, int length) {
        if (senderId != null && hasSnapshot) {
            return;
        }
        // ISO 8859-1 maps every byte to exactly one character.
        String text = tail + new String(bytes, 0, length, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
        if (senderId == null) {
            int headerStart = text.indexOf(SENDER_HEADER);
            int end = headerStart < 0 ? -1 : text.indexOf('\r', headerStart + SENDER_HEADER.length());
            if (end >= 0) {
                senderId = text.substring(headerStart + SENDER_HEADER.length(), end)
                        .strip();
                unreportedSenderId = senderId;
            }
        }
        if (!hasSnapshot && (text.contains(SNAPSHOT_REQUEST) || text.contains(RESUMABLE_SNAPSHOT_REQUEST))) {
            hasSnapshot = true;
            unreportedSnapshot = true;
        }
        tail = text.substring(Math.max(0, text.length() - OVERLAP));
    }

    /// Returns the sender's hexadecimal member ID if it was found since the last call, otherwise null.
    @Nullable
    String pollSenderId() {
        String memberId = unreportedSenderId;
        unreportedSenderId = null;
        return memberId;
    }

    /// Returns whether a snapshot has started since the last call.
    boolean pollSnapshotStarted() {
        boolean started = unreportedSnapshot;
        unreportedSnapshot = false;
        return started;
    }

    /// Returns whether a snapshot request has been seen on this connection.
    boolean carriesSnapshot() {
        return hasSnapshot;
    }
}
