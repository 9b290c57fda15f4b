"""Counts on one machine at a time, under a lease from the local Bellwether agent.

Usage: python3 worker.py SOCKET NAME
"""

import http.client
import json
import socket
import sys
import threading
import time

# Linux's monotonic clock stands still while the machine sleeps. A lease does not.
CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)


def ask(socket_path, method, path, body=None, timeout=2.0):
    """Returns the status and the JSON of the answer. The status is 0 if there is none."""
    connection = http.client.HTTPConnection("agent")
    try:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(timeout)
        connection.sock.connect(socket_path)
        connection.request(method, path, None if body is None else json.dumps(body))
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read() or "{}")
    except (OSError, http.client.HTTPException) as error:
        return 0, {"message": str(error)}
    finally:
        connection.close()


class Lease:
    """Waits for a name. Use it in a `with` block, and check `held` before each step."""

    def __init__(self, socket_path, name):
        while True:
            grant = {"name": name, "waitMs": 60_000}
            status, answer = ask(socket_path, "POST", "/v1/leases", grant, timeout=70)
            if status == 201:
                break
            if status == 400:
                raise ValueError(answer["message"])
            print(f"waiting: {answer['message']}", file=sys.stderr)
            time.sleep(0.5)
        self.term = answer["term"]
        self._socket_path = socket_path
        self._path = f"/v1/leases/{answer['id']}"
        self._deadline = 0.0  # a grant gives no time
        self._over = threading.Event()

    def __enter__(self):
        pause = self._refresh()
        threading.Thread(target=self._keep, args=(pause,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self._over.set()
        ask(self._socket_path, "DELETE", self._path)

    @property
    def held(self):
        """Whether a step may begin. It must end within the agent's `stopMs`."""
        if time.clock_gettime(CLOCK) >= self._deadline:
            self._over.set()
        return not self._over.is_set()

    def saved(self):
        """The text that was saved last, or None. If it cannot be read, the lease is over."""
        status, answer = ask(self._socket_path, "GET", f"{self._path}/saved")
        if status != 200:
            self._over.set()
        return answer.get("value")

    def save(self, value):
        """Returns whether a majority of the voters has the text."""
        return ask(self._socket_path, "PUT", f"{self._path}/saved", {"value": value})[0] == 204

    def _keep(self, pause):
        while not self._over.wait(pause):
            pause = self._refresh()

    def _refresh(self):
        """Returns the seconds until the next refresh."""
        sent = time.clock_gettime(CLOCK)  # before the request, however late its answer comes
        status, answer = ask(self._socket_path, "PUT", self._path)
        if status == 410:
            self._over.set()
        if status != 200:
            return 0.05
        valid = answer["validMs"] / 1000
        self._deadline = sent + valid
        return max(valid / 3, 0.02)


def main(socket_path, name):
    while True:
        with Lease(socket_path, name) as lease:
            count = int(lease.saved() or 0)
            while lease.held:
                count += 1
                # Your work goes here. Send the term with each write, as a fencing token.
                print(f"term {lease.term} count {count}", flush=True)
                lease.save(str(count))
                time.sleep(0.1)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
