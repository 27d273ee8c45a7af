#!/bin/bash
# Stands in for make and the proof programs, by the name under which it is called, and prints their closing lines.
# A test replaces the answer to a call by a script in .build/answers.
set -euo pipefail
program=${0##*/}
echo "$program $*" >>.build/calls
for answer in ".build/answers/$program $1 ${2:-}" ".build/answers/$program $1"; do
    if [ -f "$answer" ]; then exec bash "$answer"; fi
done
case "$program $1" in
"clavigerd --version") echo "clavigerd 0.2.0" ;;
"claviger-sim run") echo "$5 seeds, 0 failed, 9 core steps (9/s on each thread), 3.0 simulated hours (0.000 years)" ;;
"claviger-chaos list")
    printf '%s\n' "leader-kill  short  The leader is killed" "turnover     short  Keys turn over"
    if [ "$3" = full ]; then echo "restore             All holders are destroyed"; fi
    ;;
"claviger-chaos run") echo "PASS: 1 of 1 scenarios, 1 runs, 0 acknowledged writes lost, 0 violations" ;;
"make sim") printf '%s\n' "2000 seeds, 0 failed, 9 core steps" "every trace is the same in two processes" ;;
"claviger-sim mutants")
    count=$(tr , '\n' <<<"$4" | wc -l)
    echo "$count of $count bugs caught"
    ;;
"make fuzz") echo "75 decoders, 1000 executions, 0 failures" ;;
esac
