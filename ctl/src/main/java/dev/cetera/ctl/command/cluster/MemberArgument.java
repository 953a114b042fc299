package dev.cetera.ctl.command.cluster;

import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Resolves the argument of a command that takes a member's hexadecimal ID or its name. Stateless.
final class MemberArgument {
    private MemberArgument() {}

    /// Returns the member ID. A name such as `db1` is also a valid ID, and a member with that ID takes precedence.
    static long resolve(Session session, String argument) throws CommandException, IOException {
        session.require(!argument.isEmpty(), "member ID is not provided");
        Long id = parseId(argument);
        // Generated IDs almost always have at least 12 digits. Skip the lookup for them, so that they work wherever
        // they do with etcdctl.
        if (id != null && argument.length() >= 12) {
            return id;
        }
        List<Member> members = session.callIdempotent(
                        ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
                .getMembersList();
        var memberId = find(session, argument, members);
        if (memberId != null) {
            return memberId;
        }
        if (id == null) {
            throw unknownMemberError(argument, members);
        }
        return id;
    }

    /// Returns the ID of the listed member with that ID or name, or null.
    static @Nullable Long find(Session session, String argument, List<Member> members) throws CommandException {
        session.require(!argument.isEmpty(), "member ID is not provided");
        Long id = parseId(argument);
        if (id != null && members.stream().anyMatch(member -> member.getID() == id)) {
            return id;
        }
        var matches = members.stream()
                .filter(member -> member.getName().equals(argument))
                .toList();
        session.require(matches.size() <= 1, "several members have that name; use an ID: " + describe(matches));
        return matches.isEmpty() ? null : matches.getFirst().getID();
    }

    static CommandException unknownMemberError(String argument, List<Member> members) {
        return CommandException.badArguments(
                "no member has the name or ID " + GoStrconv.quote(argument) + "; the members are " + describe(members));
    }

    private static @Nullable Long parseId(String text) {
        try {
            return GoStrconv.parseUint(text, 16);
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    /// Returns the IDs with the quoted names.
    static String describe(List<Member> members) {
        return members.stream()
                .map(member -> Long.toHexString(member.getID()) + " ("
                        + (member.getName().isEmpty() ? "unstarted" : GoStrconv.quote(member.getName())) + ")")
                .collect(Collectors.joining(", "));
    }
}
