package dev.cetera.ctl.doctor;

/// One result of the doctor. Immutable. The texts can contain names that users chose, and are not escaped.
///
/// @param check the stable ID of the check, such as `member-unreachable`
/// @param member the member's name, or its hexadecimal ID if it has none; empty for the whole cluster
/// @param remedy shell commands, one on each line, with manual steps as `#` comments; empty if there is nothing to do
public record Finding(Severity severity, String check, String member, String message, String remedy) {}
