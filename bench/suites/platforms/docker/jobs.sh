#!/bin/bash
# Our Compose files run bare agents. This gives each container a job whenever it starts, so that
# the files can run as they are.
job=$(cat "$(dirname "$0")/job.pl")
docker events --filter event=start --filter image=bellwether \
  --filter label=com.docker.compose.project --format '{{.Actor.ID}}' |
  while read -r id; do
    docker exec "$id" perl -e "$job" >>/root/work.log 2>>/root/jobs.log &
  done
