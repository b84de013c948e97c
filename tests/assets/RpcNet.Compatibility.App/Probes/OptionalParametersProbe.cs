using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Support;
using RpcNet.Hosting;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>Two processes in one folder, which serve and call <see cref="IGrown"/> with and without its optional parameters.</summary>
internal static class OptionalParametersProbe
{
    public static async Task ServeAsync()
    {
        var service = new Grown();
        var node = await Node.StartAsync(rpc => rpc.AddService<IGrown>(service).AddService<IOriginal>(service));
        await Mailbox.PostAsync("server", node.Address);
        await Mailbox.ReceiveAsync("done");
        Facts.Add("runs", $"{service.Runs}");
    }

    public static async Task CallAsync()
    {
        var channels = (await Node.StartAsync()).Get<IRpcChannelFactory>();
        var channel = channels.Create(await Mailbox.ReceiveAsync("server"));
        var (original, grown) = (OriginalContract.Instance.ServiceName, GrownContract.Instance.ServiceName);
        await ReportAsync("same", async () => $"{await SendGrownAsync(grown)} {await new GrownClient(channel).SumAsync(AsyncEnumerable.Range(1, 2), 5)}");
        await ReportAsync("old server", () => SendGrownAsync(original));
        await ReportAsync("old caller", async () =>
            $"{await SendAsync(grown, OriginalContract.CountMethod, default)} {await SendAsync(grown, OriginalContract.JoinMethod, ["a", "b"])}");
        await Mailbox.PostAsync("done");

        async Task<string> SendGrownAsync(string service) => string.Join(
            ' ',
            await SendAsync(service, GrownContract.CountMethod, 2),
            await SendAsync(service, GrownContract.CountMethod, 3),
            await SendAsync(service, GrownContract.JoinMethod, (null, "+")),
            await SendAsync(service, GrownContract.JoinMethod, (["a", "b"], "+")));

        // Two contracts of one project can't have the same name, so the call is redirected.
        ValueTask<string> SendAsync<T>(string service, RpcUnaryMethod<T, string> method, T request) =>
            channel.InvokeUnaryAsync(new RpcUnaryMethod<T, string>(service, method.Name, method.Request, method.Response), request, null, default);
    }

    /// <summary>Calls as a gateway does. The options aren't public.</summary>
    public static async Task ForwardAsync()
    {
        var channels = (await Node.StartAsync()).Get<IRpcChannelFactory>();
        var (channel, options) = (channels.Create(await Mailbox.ReceiveAsync("server")), new RpcCallOptions());
        typeof(RpcCallOptions).GetProperty("IsForwarded", BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(options, true);
        await ReportAsync("unary", () => channel.CreateClient<IOriginal>(options).JoinAsync(["a", "b"]).AsTask());
        await ReportAsync("stream", () => channel.CreateClient<IGrown>(options).SumAsync(AsyncEnumerable.Range(1, 2), 5).AsTask());

        var forUser = new RpcCallOptions();
        typeof(RpcCallOptions).GetProperty("User", BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(forUser, Array.Empty<byte>());
        await ReportAsync("user", () => channel.CreateClient<IOriginal>(forUser).JoinAsync(["a", "b"]).AsTask());
        await ReportAsync("users", () => channel.CreateClient<IGrown>(forUser).SumAsync(AsyncEnumerable.Range(1, 2), 5).AsTask());
        await Mailbox.PostAsync("done");
    }

    private static async Task ReportAsync(string kind, Func<Task<string>> call)
    {
        try
        {
            Facts.Add(kind, await call());
        }
        catch (RpcFaultException fault)
        {
            Facts.Add(kind, fault.Message);
        }
    }

    private sealed class Grown : IGrown, IOriginal
    {
        private int _runs;

        public int Runs => _runs;

        public ValueTask<string> CountAsync(CancellationToken token) => CountAsync(0, token);

        public ValueTask<string> JoinAsync(string[]? words, CancellationToken token) => JoinAsync(words, "/", token);

        public ValueTask<string> CountAsync(int step, CancellationToken _) => Answer($"{step}");

        public ValueTask<string> JoinAsync(string[]? words, string separator, CancellationToken _) => Answer(string.Join(separator, words ?? ["null"]));

        public async ValueTask<string> SumAsync(IAsyncEnumerable<int> numbers, int start, CancellationToken token) => await Answer($"{start + await numbers.SumAsync(token)}");

        private ValueTask<string> Answer(string text)
        {
            Interlocked.Increment(ref _runs);
            return new(text);
        }
    }
}
