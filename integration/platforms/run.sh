#!/bin/sh
# Runs a user's day and the tests of storage with the programs for other systems: run.sh windows|arm64
# Windows needs Wine, and Wine before 8.15 also MinGW's linker. Arm64 needs qemu-user.
set -eu
cd "$(dirname "$0")/../.."
work=$PWD/.cache/platforms
mkdir -p "$work"

if [ "$1" = windows ]; then
	system=windows processor=amd64 emulator=wine
	export WINEPREFIX="$work/wine" WINEDEBUG=-all WINEDLLOVERRIDES=mscoree,mshtml= LC_ALL=C.UTF-8
	[ -d "$WINEPREFIX" ] || wine winecfg -v win10
	# Go takes its random numbers from a library that older Wines lack. This one passes the call on to its predecessor.
	library=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
	if [ ! -f "$library" ]; then
		printf 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n' >"$work/random.def"
		x86_64-w64-mingw32-as -o "$work/empty.o" </dev/null
		x86_64-w64-mingw32-ld --shared -e 0 -o "$library" "$work/empty.o" "$work/random.def"
	fi
	# A server that is to stay cannot start while the one of winecfg still runs.
	wineserver -w
	wineserver -p
	trap 'wineserver -k' EXIT
	wine wineboot
	# Go deletes a test's folder by a call that Wine 8 lacks, and does not expect the answer "not implemented" (0xC0000002). The tests are built with a copy
	# of Go's source that then uses the older call. The program itself is built without that copy.
	source=$(go env GOROOT)/src/internal/syscall/windows/at_windows.go
	sed 's|^\tcase STATUS_INVALID_INFO_CLASS, // the operating system doesn.t support FileDispositionInformationEx|\tcase STATUS_INVALID_INFO_CLASS, NTStatus(0xC0000002),|' "$source" >"$work/at_windows.go"
	printf '{"Replace": {"%s": "%s"}}' "$source" "$work/at_windows.go" >"$work/overlay.json"
else
	system=linux processor=arm64 emulator=qemu-aarch64
	echo {} >"$work/overlay.json"
fi

program=$work/helenus-$1.exe
CGO_ENABLED=0 GOOS=$system GOARCH=$processor go build -trimpath -o "$program" ./cmd/helenus
code=0
(cd integration && PLATFORM_PROGRAM="$emulator $program" go test -tags outside -count=1 -timeout 30m ./platforms) || code=1
TEST_TIER=2 CGO_ENABLED=0 GOOS=$system GOARCH=$processor go test -trimpath -vet=off -overlay "$work/overlay.json" -exec $emulator -timeout 0 ./storage/... || code=1
exit $code
