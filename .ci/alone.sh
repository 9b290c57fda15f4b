#!/usr/bin/env bash
# .ci/alone.sh COMMAND... runs it in a network of its own where possible, because the manual's
# programs use the default port.
unshare --net ip link set lo up 2>/dev/null || exec "$@"
exec unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
