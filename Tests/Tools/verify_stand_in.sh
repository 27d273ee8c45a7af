#!/bin/bash
# Stands in for make, swift and the built programs, by the name under which it is called, and gives their results.
# A test replaces the answer to a call by a script in .build/answers, which finds the file for JSON in $result.
set -euo pipefail
program=${0##*/}
case "$program $1" in
"swift --version") exec cat .build/toolchain ;;
"swift package") exec cat Package.swift ;;
"make --always-make") exec sed -n "s/^${*: -1}: //p" Makefile ;;
"make --assume-old="*) shift ;;
esac

echo "$program $*" >>.build/calls
export result=/dev/null
for ((place = 1; place < $#; place++)); do
    next=$((place + 1))
    case ${!place} in
    --json) result=${!next} ;;
    --report) mkdir -p "${!next}" && result=${!next}/report.json ;;
    esac
done
for answer in ".build/answers/$program $1 ${2:-}" ".build/answers/$program $1"; do
    if [ -f "$answer" ]; then exec bash "$answer" "$@"; fi
done

case "$program $1" in
"clavigerd --version") echo "clavigerd 0.2.0" ;;
"claviger-sim run") echo "{\"first\": $3, \"seeds\": $5, \"failed\": []}" >"$result" ;;
"claviger-sim mutants") echo "{\"caught\": [$4], \"slow\": [], \"missed\": []}" >"$result" ;;
"claviger-chaos run")
    cat "chaos/$2.yaml"
    .build/release/clavigerd --version
    echo '{"scenarios": [{"verdict": "passed", "runs": [], "rows": []}]}' >"$result"
    ;;
"claviger-bench "*) echo '{"verdict": {"summary": "4 calls", "failures": [], "missedBounds": []}}' ;;
"claviger-fuzz list") printf '%s\n' "frame  peers" "ttlv   callers" "yaml   operators" ;;
"make sim") printf '%s\n' "2000 seeds, 0 failed, 9 core steps" "every trace is the same in two processes" ;;
"make fuzz") echo "75 decoders, 1000 executions, 0 failures" ;;
esac
