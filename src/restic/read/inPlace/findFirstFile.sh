#!/bin/sh
# Prints "found[]" as error output if the folder $1 has only folders, and a character between the brackets otherwise.
# The further arguments begin the expression of find, and select the paths.

export LC_ALL=C
cd "$1" || exit
shift
first=$({ find . "$@" ! -type d -print || echo !; } | head -c 1)
[ "$first" != ! ] && echo "found[$first]" >&2
