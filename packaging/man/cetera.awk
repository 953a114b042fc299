# Turns the output of `cetera --help` into roff: a subsection for each group of flags, a tagged paragraph for each flag.
/^[^\t].*:$/ { sub(/:$/, ""); print ".SS " toupper(substr($0, 1, 1)) substr($0, 2); next }
/^\t\t/ { print "\\&" substr($0, 3); next }
/^\t/ { print ".TP\n\\fB" $1 "\\fR" substr($0, length($1) + 2); next }
NF { print ".PP\n\\&" $0 }
