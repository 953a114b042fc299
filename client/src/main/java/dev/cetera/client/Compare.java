package dev.cetera.client;

/// A condition of a [Txn]: compares a property of a key, or of every key in a range, with an operand. A missing key has
/// 0 as its version, revisions and lease, and equals no value.
public record Compare(KeyRange keys, Property property, Relation relation, Operand operand) {
    /// The property of the key to compare (etcd's compare target).
    public enum Property {
        VERSION,
        CREATE_REVISION,
        MOD_REVISION,
        VALUE,
        LEASE
    }

    /// The comparison operator.
    public enum Relation {
        EQUAL,
        GREATER,
        LESS,
        NOT_EQUAL
    }

    /// The right-hand side of a comparison: bytes for [Property#VALUE], a number for all other properties.
    public sealed interface Operand {
        /// A numeric operand.
        record Numeral(long number) implements Operand {}

        /// A byte string operand.
        record Content(Value value) implements Operand {}
    }

    public Compare {
        if ((property == Property.VALUE) != (operand instanceof Operand.Content)) {
            throw new IllegalArgumentException(property + " cannot be compared with " + operand);
        }
    }

    /// Starts a comparison of the key's version.
    public static Numeric version(Key key) {
        return new Numeric(KeyRange.of(key), Property.VERSION);
    }

    /// Starts a comparison of the version of every key in the range.
    public static Numeric version(KeyRange keys) {
        return new Numeric(keys, Property.VERSION);
    }

    /// Starts a comparison of the key's create revision.
    public static Numeric createRevision(Key key) {
        return new Numeric(KeyRange.of(key), Property.CREATE_REVISION);
    }

    /// Starts a comparison of the create revision of every key in the range.
    public static Numeric createRevision(KeyRange keys) {
        return new Numeric(keys, Property.CREATE_REVISION);
    }

    /// Starts a comparison of the key's mod revision.
    public static Numeric modRevision(Key key) {
        return new Numeric(KeyRange.of(key), Property.MOD_REVISION);
    }

    /// Starts a comparison of the mod revision of every key in the range.
    public static Numeric modRevision(KeyRange keys) {
        return new Numeric(keys, Property.MOD_REVISION);
    }

    /// Starts a comparison of the key's lease ID.
    public static Numeric lease(Key key) {
        return new Numeric(KeyRange.of(key), Property.LEASE);
    }

    /// Starts a comparison of the lease ID of every key in the range.
    public static Numeric lease(KeyRange keys) {
        return new Numeric(keys, Property.LEASE);
    }

    /// Starts a comparison of the key's value.
    public static Binary value(Key key) {
        return new Binary(KeyRange.of(key));
    }

    /// Starts a comparison of the value of every key in the range.
    public static Binary value(KeyRange keys) {
        return new Binary(keys);
    }

    /// Returns a condition that holds if the key exists.
    public static Compare exists(Key key) {
        return version(key).greaterThan(0);
    }

    /// Returns a condition that holds if the key does not exist.
    public static Compare missing(Key key) {
        return version(key).equalTo(0);
    }

    /// A numeric comparison that still needs its operator and operand.
    public record Numeric(KeyRange keys, Property property) {
        /// Returns the condition that the property equals the operand.
        public Compare equalTo(long number) {
            return with(Relation.EQUAL, number);
        }

        /// Returns the condition that the property differs from the operand.
        public Compare notEqualTo(long number) {
            return with(Relation.NOT_EQUAL, number);
        }

        /// Returns the condition that the property is greater than the operand.
        public Compare greaterThan(long number) {
            return with(Relation.GREATER, number);
        }

        /// Returns the condition that the property is less than the operand.
        public Compare lessThan(long number) {
            return with(Relation.LESS, number);
        }

        /// Returns the condition with the given operator and operand.
        public Compare with(Relation relation, long number) {
            return new Compare(keys, property, relation, new Operand.Numeral(number));
        }
    }

    /// A value comparison that still needs its operator and operand.
    public record Binary(KeyRange keys) {
        /// Returns the condition that the property equals the operand.
        public Compare equalTo(Value value) {
            return with(Relation.EQUAL, value);
        }

        /// Returns the condition that the property equals the operand.
        public Compare equalTo(String value) {
            return equalTo(Value.of(value));
        }

        /// Returns the condition that the property differs from the operand.
        public Compare notEqualTo(Value value) {
            return with(Relation.NOT_EQUAL, value);
        }

        /// Returns the condition that the property is greater than the operand.
        public Compare greaterThan(Value value) {
            return with(Relation.GREATER, value);
        }

        /// Returns the condition that the property is less than the operand.
        public Compare lessThan(Value value) {
            return with(Relation.LESS, value);
        }

        /// Returns the condition with the given operator and operand.
        public Compare with(Relation relation, Value value) {
            return new Compare(keys, Property.VALUE, relation, new Operand.Content(value));
        }
    }
}
