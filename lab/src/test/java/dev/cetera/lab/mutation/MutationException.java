package dev.cetera.lab.mutation;

/// Thrown when a mutation does not apply to the source or the result does not compile.
public final class MutationException extends RuntimeException {
    private static final long serialVersionUID = 1;

    MutationException(String message) {
        super(message);
    }

    MutationException(String message, Throwable cause) {
        super(message, cause);
    }
}
