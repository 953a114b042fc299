package dev.cetera.lab.sim.reference;

import com.google.protobuf.ByteString;
import dev.cetera.auth.PasswordHasher;

/// A hasher that does not hash. Real hashes are too slow for a simulation and use randomness that does not come from
/// its seed.
public enum PlainPasswordHasher implements PasswordHasher {
    INSTANCE;

    @Override
    public ByteString hash(String password) {
        return ByteString.copyFromUtf8("plain " + password);
    }

    @Override
    public boolean matches(ByteString hash, String password) {
        return hash.equals(hash(password));
    }

    @Override
    public String randomPassword() {
        return "unknowable";
    }
}
