# Turns the lists of commands and options in the output of `ceteractl --help` into roff sections of tagged paragraphs.
BEGIN { FS = "\t+" }
/^[A-Z ]+:$/ { listing = /^(COMMANDS|OPTIONS):/; sub(/:$/, ""); if (listing) print ".SH " $0; next }
listing && NF { sub(/^[ \t]+/, ""); print ".TP\n\\fB" $1 "\\fR\n\\&" $2 }
