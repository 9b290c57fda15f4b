// Counts on one machine at a time, under a lease from the local Bellwether agent.
//
// Usage: go run . SOCKET NAME
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"
)

const patience = 2 * time.Second

// answer has the fields of all answers. The status is 0 if there was none.
type answer struct {
	status             int
	ID, Message, Value string
	Term, ValidMs      int64
}

// Agent is the agent on this machine.
type Agent struct{ client http.Client }

func NewAgent(socket string) *Agent {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}
	return &Agent{http.Client{Transport: &http.Transport{DialContext: dial}}}
}

func (a *Agent) ask(method, path string, body map[string]any, timeout time.Duration) answer {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body) // strings and numbers cannot fail
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, bytes.NewReader(text))
	if err != nil {
		return answer{Message: err.Error()}
	}
	response, err := a.client.Do(request)
	if err != nil {
		return answer{Message: err.Error()}
	}
	defer response.Body.Close()
	got := answer{status: response.StatusCode}
	if err := json.NewDecoder(response.Body).Decode(&got); err != nil && err != io.EOF {
		return answer{Message: err.Error()}
	}
	return got
}

// Lease is one tenure. Check Held before each step, and call Revoke when the work has ended.
type Lease struct {
	Term  int64
	agent *Agent
	path  string

	mu       sync.Mutex
	deadline time.Time // a grant gives no time
	over     bool
}

// Acquire waits for a name. It fails only if the agent will never grant it.
func (a *Agent) Acquire(name string) (*Lease, error) {
	for {
		grant := map[string]any{"name": name, "waitMs": 60_000}
		got := a.ask("POST", "/v1/leases", grant, 70*time.Second)
		switch got.status {
		case http.StatusCreated:
			lease := &Lease{Term: got.Term, agent: a, path: "/v1/leases/" + got.ID}
			go lease.keep(lease.refresh())
			return lease, nil
		case http.StatusBadRequest:
			return nil, errors.New(got.Message)
		}
		log.Print("waiting: ", got.Message)
		time.Sleep(500 * time.Millisecond)
	}
}

// Held reports whether a step may begin. It must end within the agent's stopMs.
func (l *Lease) Held() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	// The monotonic clock stands still while the machine sleeps. Round(0) compares wall clocks.
	now := time.Now()
	l.over = l.over || !now.Before(l.deadline) || !now.Round(0).Before(l.deadline)
	return !l.over
}

// Saved returns the text that was saved last, or "". If it cannot be read, the lease is over.
func (l *Lease) Saved() string {
	got := l.agent.ask("GET", l.path+"/saved", nil, patience)
	if got.status != http.StatusOK {
		l.end()
	}
	return got.Value
}

// Save reports whether a majority of the voters has the text.
func (l *Lease) Save(value string) bool {
	got := l.agent.ask("PUT", l.path+"/saved", map[string]any{"value": value}, patience)
	return got.status == http.StatusNoContent
}

// Revoke frees the name.
func (l *Lease) Revoke() {
	l.end()
	l.agent.ask("DELETE", l.path, nil, patience)
}

func (l *Lease) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.over = true
}

func (l *Lease) keep(pause time.Duration) {
	for time.Sleep(pause); l.Held(); time.Sleep(pause) {
		pause = l.refresh()
	}
}

// refresh returns the time until the next one.
func (l *Lease) refresh() time.Duration {
	sent := time.Now() // before the request, however late its answer comes
	got := l.agent.ask("PUT", l.path, nil, patience)
	if got.status == http.StatusGone {
		l.end()
	}
	if got.status != http.StatusOK {
		return 50 * time.Millisecond
	}
	valid := time.Duration(got.ValidMs) * time.Millisecond
	l.mu.Lock()
	defer l.mu.Unlock()
	l.deadline = sent.Add(valid)
	if valid < 60*time.Millisecond {
		return 20 * time.Millisecond
	}
	return valid / 3
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: worker SOCKET NAME")
	}
	agent := NewAgent(os.Args[1])
	for {
		lease, err := agent.Acquire(os.Args[2])
		if err != nil {
			log.Fatal(err)
		}
		count, _ := strconv.Atoi(lease.Saved()) // 0 at first
		for lease.Held() {
			count++
			// Your work goes here. Send the term with each write, as a fencing token.
			fmt.Printf("term %d count %d\n", lease.Term, count)
			lease.Save(strconv.Itoa(count))
			time.Sleep(100 * time.Millisecond)
		}
		lease.Revoke()
	}
}
