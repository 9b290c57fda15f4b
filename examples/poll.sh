#!/bin/sh
# Imports batches, and resumes from a cursor on whichever machine runs next. On each machine, run:
#
#   bellwether exec --agent --election orders --schedule '*/5 * * * *' -- ./poll.sh
#
# Your `import-batch` imports one batch, and prints the cursor after it, or nothing if nothing is new.
# A cursor above 4,096 bytes belongs in the system that receives the batch.

# A failed read must not pass for the empty cursor of the first run.
set -e
cursor=$(bellwether saved)
while :; do
  cursor=$(./import-batch "$cursor")
  [ -n "$cursor" ] || exit 0
  # Save after the work, so that a failure repeats a batch and never skips one.
  bellwether saved --set "$cursor"
done
