using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Coordination;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Slots;

/// <summary>The processes of some workers and one client. Every step has a time limit.</summary>
internal sealed class JobDeployment(string certificates) : IAsyncDisposable
{
    private static readonly TimeSpan StepLimit = TimeSpan.FromSeconds(20);

    private readonly List<ChildProcess> _children = [];

    private ChildProcess Client => _children[^1];

    private List<ChildProcess> Workers => _children[..^1];

    /// <summary>The child's side: answers readings and passes other commands on, until its input ends.</summary>
    public static Task AnswerAsync(Action<string, string> onCommand)
    {
        // A thread of its own answers at once, however busy the thread pool is.
        return Task.Factory.StartNew(
            Answer, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void Answer()
        {
            while (Console.In.ReadLine() is { } line)
            {
                var (word, json) = LineProtocol.Split(line);
                switch (word)
                {
                    case LineProtocol.Meter:
                        LineProtocol.Send(word, ProcessReading.Take());
                        break;
                    case LineProtocol.Collect:
                        LineProtocol.Send(word, ProcessReading.TakeCollected());
                        break;
                    default:
                        onCommand(word, json);
                        break;
                }
            }
        }
    }

    public async Task StartAsync(int workers)
    {
        var ports = await Task.WhenAll(Enumerable.Range(0, workers)
            .Select(_ => ReceiveAsync<int>(Start(JobWorker.Command), LineProtocol.Ready)));
        var client = Start([JobClient.Command, .. ports.Select(static port => $"{port}")]);
        await ReceiveAsync<bool>(client, LineProtocol.Ready);
    }

    /// <summary>Measures callers that each make one call after the other.</summary>
    public async Task<JobResult> RunClosedLoopAsync(JobOrder order)
    {
        await Client.SendAsync(LineProtocol.Run, order);
        return await ReceiveAsync<JobResult>(Client, LineProtocol.End);
    }

    /// <summary>Starts calls that can't end before <see cref="ReleaseAsync"/>.</summary>
    public async Task HoldAsync(JobLimit limit, int calls)
    {
        // The client is last, so the workers hold jobs before the first call arrives.
        foreach (var child in _children)
        {
            await child.SendAsync(LineProtocol.Hold, new JobOrder(limit, calls, Jobs.UntilReleased));
            await ReceiveAsync<bool>(child, LineProtocol.Hold);
        }
    }

    public async Task<JobResult> ReleaseAsync()
    {
        await Client.SendAsync(LineProtocol.Release, true);
        await ReceiveAsync<bool>(Client, LineProtocol.Begin);
        await Task.WhenAll(Workers.Select(static worker => worker.SendAsync(LineProtocol.Release, true)));
        return await ReceiveAsync<JobResult>(Client, LineProtocol.End);
    }

    /// <param name="word"><see cref="LineProtocol.Meter"/> or <see cref="LineProtocol.Collect"/>.</param>
    public async Task<JobReading> ReadAsync(string word)
    {
        await Task.WhenAll(_children.Select(child => child.SendAsync(word, true)));
        var readings = await Task.WhenAll(_children.Select(child => ReceiveAsync<ProcessReading>(child, word)));
        return new JobReading(readings[^1], readings[..^1].Aggregate(static (a, b) => a + b));
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_children.Select(static child => child.DisposeAsync().AsTask()));

    private static Task<T> ReceiveAsync<T>(ChildProcess child, string word) =>
        child.ReceiveAsync<T>(word, StepLimit, CancellationToken.None);

    private ChildProcess Start(params string[] arguments)
    {
        // The processes live for seconds, so tiered compilation would be most of what they measure.
        Dictionary<string, string> environment = new()
        {
            [LoadHost.CertificatesVariable] = certificates,
            ["DOTNET_TieredCompilation"] = "0",
        };
        var child = ChildProcess.Start(arguments[0], Environment.ProcessorCount, environment, arguments);
        _children.Add(child);
        return child;
    }
}
