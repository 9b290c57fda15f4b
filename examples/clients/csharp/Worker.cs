// Counts on one machine at a time, under a lease from the local Bellwether agent.
//
// Usage: dotnet run -- SOCKET NAME
using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json.Nodes;

if (args.Length != 2)
{
    Console.Error.WriteLine("usage: Worker SOCKET NAME");
    return 2;
}
var agent = new Agent(args[0]);
while (true)
{
    await using var lease = await Lease.Acquire(agent, args[1]);
    var count = int.Parse(await lease.Saved() ?? "0");
    while (lease.Held)
    {
        count++;
        // Your work goes here. Send the term with each write, as a fencing token.
        Console.WriteLine($"term {lease.Term} count {count}");
        await lease.Save(count.ToString());
        await Task.Delay(100);
    }
}

/// <summary>The agent on this machine.</summary>
sealed class Agent(string socketPath)
{
    readonly HttpClient client = new(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (_, cancel) =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            try
            {
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), cancel);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        },
    });

    /// <summary>The status is 0 if there is no answer.</summary>
    public async Task<(int Status, JsonNode Body)> Ask(
        HttpMethod method, string path, object? body = null, int timeoutMs = 2_000)
    {
        using var timeout = new CancellationTokenSource(timeoutMs);
        using var request = new HttpRequestMessage(method, $"http://agent{path}");
        if (body is not null) request.Content = JsonContent.Create(body);
        try
        {
            using var response = await client.SendAsync(request, timeout.Token);
            var text = await response.Content.ReadAsStringAsync();
            return ((int)response.StatusCode, JsonNode.Parse(text == "" ? "{}" : text)!);
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            return (0, new JsonObject { ["message"] = error.Message });
        }
    }
}

/// <summary>One tenure. Check Held before each step, and dispose it when the work has ended.</summary>
sealed class Lease(Agent agent, string path, long term) : IAsyncDisposable
{
    /// <summary>Stopwatch stands still while the machine sleeps, so the wall clock counts too.</summary>
    sealed record Promise(long Sent, DateTime SentAt, TimeSpan Valid)
    {
        public bool Holds => Stopwatch.GetElapsedTime(Sent) < Valid && DateTime.UtcNow - SentAt < Valid;
    }

    volatile Promise? promise; // a grant gives no time
    volatile bool isOver;

    public long Term => term;

    /// <summary>Whether a step may begin. It must end within the agent's stopMs.</summary>
    public bool Held
    {
        get
        {
            if (promise?.Holds != true) isOver = true;
            return !isOver;
        }
    }

    /// <summary>Waits for a name. Throws only if the agent will never grant it.</summary>
    public static async Task<Lease> Acquire(Agent agent, string name)
    {
        while (true)
        {
            var grant = new { name, waitMs = 60_000 };
            var (status, body) = await agent.Ask(HttpMethod.Post, "/v1/leases", grant, 70_000);
            if (status == 201)
            {
                var lease = new Lease(agent, $"/v1/leases/{body["id"]}", (long)body["term"]!);
                _ = lease.Keep(await lease.Refresh());
                return lease;
            }
            if (status == 400) throw new ArgumentException((string?)body["message"]);
            Console.Error.WriteLine($"waiting: {body["message"]}");
            await Task.Delay(500);
        }
    }

    /// <summary>The text that was saved last, or null. If it cannot be read, the lease is over.</summary>
    public async Task<string?> Saved()
    {
        var (status, body) = await agent.Ask(HttpMethod.Get, $"{path}/saved");
        if (status != 200) isOver = true;
        return (string?)body["value"];
    }

    /// <summary>Returns whether a majority of the voters has the text.</summary>
    public async Task<bool> Save(string value) =>
        (await agent.Ask(HttpMethod.Put, $"{path}/saved", new { value })).Status == 204;

    public async ValueTask DisposeAsync()
    {
        isOver = true;
        await agent.Ask(HttpMethod.Delete, path);
    }

    async Task Keep(TimeSpan pause)
    {
        await Task.Delay(pause);
        while (Held) await Task.Delay(await Refresh());
    }

    /// <summary>Returns the time until the next refresh.</summary>
    async Task<TimeSpan> Refresh()
    {
        // Before the request, however late its answer comes.
        var (sent, sentAt) = (Stopwatch.GetTimestamp(), DateTime.UtcNow);
        var (status, body) = await agent.Ask(HttpMethod.Put, path);
        if (status == 410) isOver = true;
        if (status != 200) return TimeSpan.FromMilliseconds(50);
        var validMs = (int)body["validMs"]!;
        promise = new Promise(sent, sentAt, TimeSpan.FromMilliseconds(validMs));
        return TimeSpan.FromMilliseconds(Math.Max(validMs / 3, 20));
    }
}
