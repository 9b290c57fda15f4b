import { type ChildProcess, spawn } from 'node:child_process';

/**
 * Reads process ids until its input ends. Then it stops these processes, their descendants and the
 * sessions that any of them leads, and kills them once it finds no more. All are stopped first, so
 * that none forks unseen, or acts on the end of another. Without /proc, it kills their groups.
 */
const SCRIPT = `
trap '' HUP INT QUIT TERM USR1 USR2
set -f; ids=' '; stopped=' '
while read -r id; do ids="$ids$id "; done
for id in $ids; do kill -STOP "-$id"; done
for search in 1 2 3 4 5 6 7 8 9 10; do
  before=$stopped
  set +f; set -- /proc/[0-9]*/stat; set -f
  for file; do
    read -r stat <"$file" || continue
    pid=\${stat%% *}
    case $stopped in *" $pid "*) continue; esac
    set -- \${stat##*) }
    case $ids in *" $pid "* | *" $2 "* | *" $4 "*)
      kill -STOP "$pid"; ids="$ids$pid "; stopped="$stopped$pid "
    esac
  done
  [ "$stopped" = "$before" ] && break
done
for id in $ids; do kill -KILL "-$id"; kill -KILL "$id"; done`;

/**
 * A dead man's switch for one run: an idle shell that kills the command when the kernel closes the
 * guard's end of its input. It outlasts `killall -9 node`, which takes both `exec` and the guard.
 *
 * `setpriv --pdeathsig` would end only the first process, and so leave the work of a script.
 */
export class DeadManSwitch {
  readonly #shell: ChildProcess | null = startShell();

  /** @param id A process of the command, or a session that belongs to it. */
  add(id: number): void {
    this.#shell?.stdin?.write(`${id}\n`);
  }

  disarm(): void {
    this.#shell?.kill('SIGKILL');
  }
}

/** The command must run also in an image that has no shell. */
function startShell(): ChildProcess | null {
  try {
    const shell = spawn('/bin/sh', ['-c', SCRIPT, 'dead-man-switch'], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
      env: {},
    });
    shell.on('error', () => {}).stdin?.on('error', () => {});
    return shell.pid === undefined ? null : shell;
  } catch {
    return null;
  }
}
