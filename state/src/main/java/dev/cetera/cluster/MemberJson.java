package dev.cetera.cluster;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.cetera.golang.GoJson;
import dev.cetera.v2.V2FormatException;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Encodes members as JSON, field for field as Go's encoder does:
/// `{"id":1,"peerURLs":["http://…"],"isLearner":true,"name":"m1","clientURLs":["http://…"]}`. Empty and false fields
/// are omitted, except the ID and peer URLs. The decoder accepts fields in any order, matches names case-insensitively,
/// and skips unknown ones.
final class MemberJson {
    private MemberJson() {}

    static String encodeMember(Member member) {
        var out = new StringBuilder("{\"id\":").append(Long.toUnsignedString(member.id()));
        appendRaftFields(out.append(','), member);
        appendAttributeFields(out, member.attributes(), ",");
        return out.append('}').toString();
    }

    /// Returns the member's `encodeRaftAttributes` value in the v2 store.
    static String encodeRaftAttributes(Member member) {
        var out = new StringBuilder("{");
        appendRaftFields(out, member);
        return out.append('}').toString();
    }

    static String encodeAttributes(Member.Attributes attributes) {
        var out = new StringBuilder("{");
        appendAttributeFields(out, attributes, "");
        return out.append('}').toString();
    }

    private static void appendRaftFields(StringBuilder out, Member member) {
        GoJson.quoteAll(out.append("\"peerURLs\":"), member.peerUrls());
        if (member.learner()) {
            out.append(",\"isLearner\":true");
        }
    }

    private static void appendAttributeFields(StringBuilder out, Member.Attributes attributes, String separator) {
        var prefix = separator;
        if (!attributes.name().isEmpty()) {
            GoJson.quote(out.append(prefix).append("\"name\":"), attributes.name());
            prefix = ",";
        }
        if (!attributes.clientUrls().isEmpty()) {
            GoJson.quoteAll(out.append(prefix).append("\"clientURLs\":"), attributes.clientUrls());
        }
    }

    /// The decoded context of a conf change.
    ///
    /// @param promote whether the change promotes an existing learner; only the member's ID is set then
    record Context(Member member, boolean promote) {}

    /// Parses any of the formats that this class writes. Missing fields are empty, 0 or false.
    static Context read(String json) throws V2FormatException {
        var in = new JsonReader(new StringReader(json));
        in.setStrictness(Strictness.STRICT);
        try {
            var context = read(in);
            if (in.peek() != JsonToken.END_DOCUMENT) {
                throw new V2FormatException("trailing data after the member in " + json);
            }
            return context;
        } catch (V2FormatException e) {
            throw e;
        } catch (IOException | IllegalStateException | NumberFormatException e) {
            // Gson reports a value of the wrong type with the last two.
            throw new V2FormatException("invalid member JSON: " + json, e);
        }
    }

    /// Reads an array of members.
    static List<Member> readList(String json) throws V2FormatException {
        var in = new JsonReader(new StringReader(json));
        in.setStrictness(Strictness.STRICT);
        try {
            var members = new ArrayList<Member>();
            in.beginArray();
            while (in.hasNext()) {
                members.add(read(in).member());
            }
            in.endArray();
            if (in.peek() != JsonToken.END_DOCUMENT) {
                throw new V2FormatException("trailing data after the member list");
            }
            return members;
        } catch (V2FormatException e) {
            throw e;
        } catch (IOException | IllegalStateException | NumberFormatException e) {
            throw new V2FormatException("invalid member list JSON", e);
        }
    }

    private static Context read(JsonReader in) throws IOException {
        long id = 0;
        List<String> peerUrls = List.of();
        var name = "";
        List<String> clientUrls = List.of();
        boolean learner = false;
        boolean promote = false;
        in.beginObject();
        while (in.hasNext()) {
            var field = in.nextName().toLowerCase(Locale.ROOT);
            if (in.peek() == JsonToken.NULL) {
                in.nextNull();
                continue;
            }
            switch (field) {
                case "id" -> id = Long.parseUnsignedLong(in.nextString());
                case "peerurls" -> peerUrls = readStrings(in);
                case "name" -> name = in.nextString();
                case "clienturls" -> clientUrls = readStrings(in);
                case "islearner" -> learner = in.nextBoolean();
                case "ispromote" -> promote = in.nextBoolean();
                default -> in.skipValue();
            }
        }
        in.endObject();
        return new Context(new Member(id, peerUrls, name, clientUrls, learner), promote);
    }

    private static List<String> readStrings(JsonReader in) throws IOException {
        var strings = new ArrayList<String>();
        in.beginArray();
        while (in.hasNext()) {
            strings.add(in.nextString());
        }
        in.endArray();
        return strings;
    }
}
