using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>
/// A caller and a server in one folder. The method gets its limit after the caller has connected. So calls wait at the
/// caller only if it understands LIMITS, and they end only if it understands offers.
/// </summary>
internal static class JobsProbe
{
    private const int LimitsReloaded = 2025;
    private const int MaxRounds = 20;
    private const string Waits = "rpcnet.call.wait.duration";

    /// <summary>A large request asks for its ticket without the arguments.</summary>
    private static readonly int[] Sizes = [1, 2, 3, 100_000, 100_001];

    public static async Task CallAsync()
    {
        var jobs = (await Node.StartAsync()).Connect<IJobs>(await Mailbox.ReceiveAsync("server"));
        await ForwardAsync(jobs);
        var calls = 1;
        await Mailbox.PostAsync("connected");
        await Mailbox.ReceiveAsync("limited");

        // The first calls can start before LIMITS arrives.
        using var metrics = new MetricsRecorder();
        for (var round = 0; round < MaxRounds && !metrics.HasMeasured(Waits); round++)
        {
            var answers = await Task.WhenAll(Sizes.Select(size => jobs.RunAsync(new byte[size]).AsTask()));
            Facts.Add("answers", string.Join(' ', answers));
            calls += answers.Length;
        }

        Facts.Add("waited at the caller", $"{metrics.HasMeasured(Waits)}");
        Facts.Add("calls", $"{calls}");
        await Mailbox.PostAsync("done");
    }

    public static async Task ServeAsync()
    {
        var jobs = new Jobs();
        var log = new EventLog();
        var server = await Node.StartAsync(
            rpc => rpc.AddService<IJobs>(jobs).Services
                .AddSingleton<ILoggerProvider>(log)
                .AddAuthorization(static o => o.AddPolicy("All", static p => p.RequireAssertion(static _ => true))),
            "Authorization:Methods:compatibility.Jobs/*=All",
            "MemoryBudgetBytes=64MB");
        await Mailbox.PostAsync("server", server.Address);
        await Mailbox.ReceiveAsync("connected");

        var configuration = (IConfigurationBuilder)server.Application.Configuration;
        configuration.AddCommandLine(["RpcNet:Server:ConcurrencyLimits:compatibility.Jobs/*:MaxCalls=1"]);
        while (!log.Contains(LimitsReloaded))
        {
            await Task.Delay(20);
        }

        await Mailbox.PostAsync("limited");
        await Mailbox.ReceiveAsync("done");
        Facts.Add("runs", $"{jobs.Runs}");
    }

    /// <summary>Calls as a door does. The trailer keeps the answer out of the door's cache.</summary>
    private static async Task ForwardAsync(IJobs jobs)
    {
        var options = new RpcCallOptions
        {
            WaitForReady = true,
            OnTrailers = static trailers => Facts.Add("private", $"{trailers["grpc-rpcnet-private"]}"),
        };
        typeof(RpcCallOptions).GetProperty("IsForwarded", BindingFlags.Instance | BindingFlags.NonPublic)!
            .SetValue(options, true);
        await jobs.WithCallOptions(options).RunAsync([]);
    }

    private sealed class Jobs : IJobs
    {
        /// <summary>Runs that overlap count as one.</summary>
        public int Runs { get; private set; }

        public async ValueTask<int> RunAsync(byte[] data, CancellationToken cancellationToken)
        {
            var before = Runs;
            await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
            Runs = before + 1;
            return data.Length;
        }
    }
}
