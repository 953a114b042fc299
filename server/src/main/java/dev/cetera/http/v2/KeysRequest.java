package dev.cetera.http.v2;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;
import dev.cetera.v2.V2Error.Code;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/// A parsed request to `/v2/keys`. Immutable.
///
/// @param request the request as it would be proposed to raft, but without an ID
record KeysRequest(Request request, boolean noValueOnSuccess) {
    static final String PREFIX = "/v2/keys";

    /// The maximum depth of a key. Each level takes two levels in the JSON of a snapshot, and Go's parser stops at
    /// 10,000.
    static final int MAX_DEPTH = 1000;

    private static final String FORM_TYPE = "application/x-www-form-urlencoded";
    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final Set<String> PARAMETER_NAMES = Set.of(
            "value",
            "ttl",
            "dir",
            "prevValue",
            "prevIndex",
            "prevExist",
            "recursive",
            "sorted",
            "quorum",
            "wait",
            "waitIndex",
            "stream",
            "refresh",
            "noValueOnSuccess");
    private static final Set<String> TEXT_NAMES = Set.of("value", "prevValue");

    /// etcd up to 3.5 treats a set of any key that contains this pattern as a member attributes update, and may panic.
    private static final Pattern MEMBER_ATTRIBUTES_PATH = Pattern.compile("/0/members/\\p{XDigit}{1,16}/attributes");

    /// Checks the parameters in etcd's order, whether or not the method uses them.
    ///
    /// @throws V2Exception at the first invalid one
    static KeysRequest parse(V2Call call, Version release, long nowUnixNanos) {
        var form = parseForm(call, release);
        var path = V2Store.KEYS_PREFIX + call.path().substring(PREFIX.length());
        if (path.endsWith("/")) {
            path = path.substring(0, path.length() - 1);
        }
        var request = V2Store.request(0, call.method())
                .setPathBytes(RawText.bytes(path))
                .setValBytes(form.getOrEmpty("value"))
                .setPrevValueBytes(form.getOrEmpty("prevValue"))
                .setPrevIndex(parseNumber(form, "prevIndex", Code.INDEX_NOT_A_NUMBER))
                .setSince(parseNumber(form, "waitIndex", Code.INDEX_NOT_A_NUMBER))
                .setRecursive(parseBool(form, "recursive"))
                .setSorted(parseBool(form, "sorted"))
                .setWait(parseBool(form, "wait"))
                .setDir(parseBool(form, "dir"))
                .setQuorum(parseBool(form, "quorum"))
                .setStream(parseBool(form, "stream"));
        if (request.getWait() && !call.method().equals("GET")) {
            throw new V2Exception(Code.INVALID_FIELD, "\"wait\" can only be used with GET requests");
        }
        if (ByteString.EMPTY.equals(form.get("prevValue"))) {
            throw new V2Exception(Code.PREV_VALUE_REQUIRED, "\"prevValue\" cannot be empty");
        }
        boolean noValueOnSuccess = parseBool(form, "noValueOnSuccess");
        boolean hasTtl = !form.getOrEmpty("ttl").isEmpty();
        if (hasTtl) {
            // Overflows as in etcd.
            request.setExpiration(nowUnixNanos + parseNumber(form, "ttl", Code.TTL_NOT_A_NUMBER) * NANOS_PER_SECOND);
        }
        if (form.get("prevExist") != null) {
            request.setPrevExist(parseBool(form, "prevExist", "prevExist"));
        }
        if (form.get("refresh") != null) {
            request.setRefresh(parseBool(form, "refresh", "refresh"));
        }
        if (request.getRefresh() && !request.getValBytes().isEmpty()) {
            throw new V2Exception(Code.REFRESH_WITH_VALUE, "A value was provided on a refresh");
        }
        if (request.getRefresh() && !hasTtl) {
            throw new V2Exception(Code.REFRESH_WITHOUT_TTL, "No TTL value set");
        }
        if (hasBody(call)) {
            requireSafeForEtcd(path);
        }
        return new KeysRequest(request.build(), noValueOnSuccess);
    }

    private static boolean hasBody(V2Call call) {
        return call.method().equals("PUT") || call.method().equals("POST");
    }

    /// Parses the form parameters. The body takes precedence over the query.
    private static Form parseForm(V2Call call, Version release) {
        var type = call.header("Content-Type").split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        var form = new Form(PARAMETER_NAMES, TEXT_NAMES, Feature.V2_SEMICOLON_SEPARATOR.in(release));
        try {
            if (hasBody(call) && type.equals(FORM_TYPE)) {
                form.parse(call.body());
            }
            form.parse(call.query());
        } catch (IllegalArgumentException e) {
            throw new V2Exception(Code.INVALID_FORM, String.valueOf(e.getMessage()));
        }
        return form;
    }

    private static void requireSafeForEtcd(String path) {
        if (MEMBER_ATTRIBUTES_PATH.matcher(path).find()) {
            throw new V2Exception(Code.INVALID_FIELD, "a key must not contain /0/members/<id>/attributes");
        }
        if (path.chars().filter(c -> c == '/').count() - 1 > MAX_DEPTH) {
            throw new V2Exception(Code.INVALID_FIELD, "a key must not have more than " + MAX_DEPTH + " levels");
        }
    }

    private static long parseNumber(Form form, String name, Code code) {
        var value = form.get(name);
        try {
            return value == null ? 0 : GoStrconv.parseUint(value.toStringUtf8(), 10);
        } catch (IllegalArgumentException _) {
            throw new V2Exception(code, "invalid value for \"" + name + "\"");
        }
    }

    private static boolean parseBool(Form form, String name) {
        return parseBool(form, name, "\"" + name + "\"");
    }

    private static boolean parseBool(Form form, String name, String displayName) {
        var value = form.get(name);
        try {
            return value != null && GoStrconv.parseBool(value.toStringUtf8());
        } catch (IllegalArgumentException _) {
            throw new V2Exception(Code.INVALID_FIELD, "invalid value for " + displayName);
        }
    }
}
