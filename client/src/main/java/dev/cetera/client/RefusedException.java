package dev.cetera.client;

import dev.cetera.api.Refusal;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A member rejected the request (etcd's `rpctypes.EtcdError`). [#refusal] recognizes every error of etcd 3.3. It
/// matches on the message, because some errors arrive without their status code.
public sealed class RefusedException extends EtcdException permits CompactedException {
    private static final long serialVersionUID = 1;

    RefusedException(Code code, String text) {
        this(code, text, fateOf(code, text));
    }

    private RefusedException(Code code, String text, Fate fate) {
        super(codeOf(code, text), text, fate);
    }

    /// Returns the rejection of a request that an earlier attempt may have applied.
    static RefusedException inDoubt(Code code, String text) {
        return new RefusedException(code, text, Fate.UNKNOWN);
    }

    RefusedException(Refusal refusal) {
        this(Code.of(refusal.code().value()), refusal.text());
    }

    /// Returns the known error with this message, if there is one.
    public Optional<Refusal> refusal() {
        return Optional.ofNullable(refusalOf(text()));
    }

    /// Returns whether this exception has the message of `refusal`.
    public boolean is(Refusal refusal) {
        return text().equals(refusal.text());
    }

    static @Nullable Refusal refusalOf(String text) {
        for (var refusal : Refusal.values()) {
            if (refusal.text().equals(text)) {
                return refusal;
            }
        }
        return null;
    }

    private static Code codeOf(Code received, String text) {
        var refusal = refusalOf(text);
        return refusal == null ? received : Code.of(refusal.code().value());
    }

    /// Returns whether a rejected write may have been applied. A member that stops, loses its leader or times out
    /// may already have proposed it. The errors for an exhausted quota and an oversized response can also follow
    /// the write.
    private static Fate fateOf(Code code, String text) {
        var refusal = refusalOf(text);
        if (refusal == null) {
            return code == Code.INVALID_ARGUMENT
                            || code == Code.FAILED_PRECONDITION
                            || code == Code.NOT_FOUND
                            || text.startsWith(Refusal.LIMIT_EXCEEDED)
                    ? Fate.NOT_APPLIED
                    : Fate.UNKNOWN;
        }
        return switch (refusal) {
            case STOPPED,
                    LEADER_CHANGED,
                    TIMED_OUT,
                    TIMED_OUT_LEADER_FAILED,
                    TIMED_OUT_CONNECTION_LOST,
                    TIMED_OUT_TRANSFER,
                    NO_SPACE,
                    ANSWER_TOO_LARGE -> Fate.UNKNOWN;
            default -> Fate.NOT_APPLIED;
        };
    }
}
