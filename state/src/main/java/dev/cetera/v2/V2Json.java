package dev.cetera.v2;

/// The JSON format of the v2 store, which raft snapshots carry and every etcd up to 3.5 reads.
///
/// ```
/// {"Root":NODE,
///  "WatcherHub":{"EventHistory":{
///    "Queue":{"Events":[EVENT,…,null,…],"Size":n,"Front":n,"Back":n,"Capacity":1000},
///    "StartIndex":n,"LastIndex":n}},
///  "CurrentIndex":n,"Stats":{"getsSuccess":n,…},"CurrentVersion":2}
/// NODE  = {"Path":"/1/a","CreatedIndex":n,"ModifiedIndex":n,"ExpireTime":"…","Value":"…",
///          "Children":null}
/// EVENT = {"action":"set","node":{"key":"/1/a","value":"…",…},"prevNode":{…},"refresh":true}
/// ```
/// `Children` is an object for a directory, and null or absent for a file. `ExpireTime` is Go's zero time or absent for
/// a permanent node. etcd requires the event array to be as long as the capacity, with null in unused slots.
///
/// The writer uses Go's field order and escapes. The reader accepts fields in any order, matches names
/// case-insensitively, and skips unknown ones. Neither recurses, since users control the depth of the tree.
final class V2Json {
    /// Go's zero time, which means "no expiration".
    static final String GO_ZERO_TIME = "0001-01-01T00:00:00Z";

    /// The complete persisted state of the v2 store.
    record State(TreeNode root, V2History history, long index, V2Stats stats) {}

    private V2Json() {}

    static byte[] write(State state) {
        return new V2JsonWriter().writeState(state);
    }

    /// Parses the output of [#write] or of an etcd member.
    ///
    /// @throws V2FormatException if the JSON is malformed
    static State read(byte[] json) throws V2FormatException {
        return V2JsonReader.readState(json);
    }
}
