#!/usr/bin/env bash
# Prints the semantic version of this checkout, from the file VERSION. With --debian, prints it as a Debian version.
#
#	v1.2.0                                   the commit that set VERSION to 1.2.0
#	v1.3.0-dev.20270131120000.g0123456789ab  a commit with VERSION 1.3.0-dev; its time orders it before 1.3.0
#
# Uncommitted changes add +dirty. Without a repository, the version is the content of VERSION.
set -euo pipefail
cd "$(dirname "$0")/.."

version=$(<VERSION)
number='(0|[1-9][0-9]{0,8})'
if ! [[ $version =~ ^$number\.$number\.$number(-dev)?$ ]]; then
	echo "VERSION contains \"$version\". Write a release such as 1.2.0, or the next one as 1.3.0-dev." >&2
	exit 1
fi

if [ -e .git ] && changes=$(git status --porcelain 2>/dev/null); then
	# A commit after the release is not that release, even if VERSION has not been raised yet.
	if [[ $version != *-dev ]] && [ "$(git show HEAD^:VERSION 2>/dev/null)" = "$version" ]; then
		version=${version%.*}.$((${version##*.} + 1))-dev
	fi
	if [[ $version == *-dev ]]; then
		version+=.$(TZ=UTC git log -1 --abbrev=12 --date=format-local:%Y%m%d%H%M%S --format=%cd.g%h)
	fi
	version+=${changes:++dirty}
fi

if [ "${1:-}" = --debian ]; then
	tr - '~' <<<"$version" # Debian sorts 1.3.0~dev before 1.3.0
else
	echo "v$version"
fi
