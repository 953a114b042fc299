package dev.cetera.crypto;

import java.nio.ByteBuffer;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.CipherSpi;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.NoSuchPaddingException;
import javax.crypto.ShortBufferException;

/// Passes each TLS record to another cipher in one call. [CipherSpi] would pass a direct buffer in pieces of 4 KiB.
/// ACCP's AES-GCM collects these before it decrypts, in a buffer of up to 32 KiB that it keeps for the life of the
/// connection. Not thread-safe.
final class WholeRecordCipher extends CipherSpi {
    private final Cipher delegate;

    WholeRecordCipher(Cipher delegate) {
        this.delegate = delegate;
    }

    @Override
    protected int engineDoFinal(ByteBuffer input, ByteBuffer output)
            throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
        if (input.hasArray()) {
            return delegate.doFinal(input, output);
        }
        int inputBytes = input.remaining();
        int outputBytes = delegate.getOutputSize(inputBytes);
        if (output.remaining() < outputBytes) {
            throw new ShortBufferException("the output needs " + outputBytes + " bytes, and has " + output.remaining());
        }
        var copy = new byte[Math.max(inputBytes, outputBytes)];
        input.get(copy, 0, inputBytes);
        int length = delegate.doFinal(copy, 0, inputBytes, copy, 0);
        output.put(copy, 0, length);
        return length;
    }

    // The remaining methods only delegate.

    @Override
    protected int engineDoFinal(byte[] input, int offset, int length, byte[] output, int outputOffset)
            throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
        return input == null
                ? delegate.doFinal(output, outputOffset)
                : delegate.doFinal(input, offset, length, output, outputOffset);
    }

    @Override
    protected byte[] engineDoFinal(byte[] input, int offset, int length)
            throws IllegalBlockSizeException, BadPaddingException {
        return input == null ? delegate.doFinal() : delegate.doFinal(input, offset, length);
    }

    @Override
    protected int engineUpdate(byte[] input, int offset, int length, byte[] output, int outputOffset)
            throws ShortBufferException {
        return delegate.update(input, offset, length, output, outputOffset);
    }

    @Override
    protected byte[] engineUpdate(byte[] input, int offset, int length) {
        return delegate.update(input, offset, length);
    }

    @Override
    protected void engineUpdateAAD(byte[] data, int offset, int length) {
        delegate.updateAAD(data, offset, length);
    }

    @Override
    protected void engineUpdateAAD(ByteBuffer data) {
        delegate.updateAAD(data);
    }

    @Override
    protected void engineInit(int mode, Key key, SecureRandom random) throws InvalidKeyException {
        delegate.init(mode, key, random);
    }

    @Override
    protected void engineInit(int mode, Key key, AlgorithmParameterSpec parameters, SecureRandom random)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        delegate.init(mode, key, parameters, random);
    }

    @Override
    protected void engineInit(int mode, Key key, AlgorithmParameters parameters, SecureRandom random)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        delegate.init(mode, key, parameters, random);
    }

    @Override
    protected int engineGetOutputSize(int inputBytes) {
        return delegate.getOutputSize(inputBytes);
    }

    @Override
    protected int engineGetBlockSize() {
        return delegate.getBlockSize();
    }

    @Override
    protected int engineGetKeySize(Key key) {
        return key.getEncoded().length * Byte.SIZE;
    }

    @Override
    protected byte[] engineGetIV() {
        return delegate.getIV();
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
        return delegate.getParameters();
    }

    @Override
    protected void engineSetMode(String mode) throws NoSuchAlgorithmException {
        throw new NoSuchAlgorithmException("the mode is part of the algorithm " + delegate.getAlgorithm());
    }

    @Override
    protected void engineSetPadding(String padding) throws NoSuchPaddingException {
        throw new NoSuchPaddingException("the padding is part of the algorithm " + delegate.getAlgorithm());
    }
}
