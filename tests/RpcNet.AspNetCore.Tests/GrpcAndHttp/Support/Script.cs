using System.ComponentModel;
using System.Runtime.CompilerServices;
using Doors.Protos;
using Grpc.Core;

namespace AspNetCore.Tests.GrpcAndHttp.Support;

/// <summary>What the services of a test do. A handler that the test doesn't replace sends back the text that it receives.</summary>
public sealed class Script
{
    private static readonly RpcContextAccessor Accessor = new();

    private int _started;
    private int _running;

    /// <summary>Runs first in every call, through whichever door.</summary>
    public Func<RpcCallContext, CancellationToken, Task> OnCall { get; set; } = static (_, _) => Task.CompletedTask;

    /// <summary>Runs next in every call of the gRPC service.</summary>
    public Func<ServerCallContext, Task> OnGrpcCall { get; set; } = static _ => Task.CompletedTask;

    public Func<Note, ServerCallContext, Task<Note>> Ask { get; set; } = static (note, _) => Task.FromResult(note);

    public Func<Note, IServerStreamWriter<Note>, ServerCallContext, Task> Download { get; set; } = static (note, output, _) => output.WriteAsync(note);

    public Func<IAsyncStreamReader<Note>, ServerCallContext, Task<Note>> Upload { get; set; } =
        static async (input, _) => new Note { Text = string.Concat(await input.ReadAllAsync().Select(static n => n.Text).ToListAsync()) };

    public Func<IAsyncStreamReader<Note>, IServerStreamWriter<Note>, ServerCallContext, Task> Converse { get; set; } = static async (input, output, _) =>
    {
        await foreach (var note in input.ReadAllAsync())
        {
            await output.WriteAsync(note);
        }
    };

    public int Started => Volatile.Read(ref _started);

    public int Running => Volatile.Read(ref _running);

    public async Task<T> RunAsync<T>(Func<Task<T>> handler, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _running);
        Interlocked.Increment(ref _started);
        try
        {
            await OnCall(Accessor.Context!, cancellationToken);
            return await handler();
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }
}

[Description("class")]
public class GrpcProbe(Script script) : Probe.ProbeBase
{
    [Description("method")]
    public override Task<Note> Ask(Note request, ServerCallContext context) => RunAsync(context, () => script.Ask(request, context));

    public override Task<Note> Read(Note request, ServerCallContext context) => RunAsync(context, () => script.Ask(request, context));

    public override Task Download(Note request, IServerStreamWriter<Note> responseStream, ServerCallContext context) =>
        RunAsync(context, () => NothingAfterAsync(script.Download(request, responseStream, context)));

    public override Task<Note> Upload(IAsyncStreamReader<Note> requestStream, ServerCallContext context) => RunAsync(context, () => script.Upload(requestStream, context));

    public override Task Converse(IAsyncStreamReader<Note> requestStream, IServerStreamWriter<Note> responseStream, ServerCallContext context) =>
        RunAsync(context, () => NothingAfterAsync(script.Converse(requestStream, responseStream, context)));

    public override Task<Doors.Protos.Record> Copy(Doors.Protos.Record request, ServerCallContext context) => Task.FromResult(request);

    private static async Task<Note> NothingAfterAsync(Task running)
    {
        await running;
        return null!;
    }

    private Task<Note> RunAsync(ServerCallContext context, Func<Task<Note>> handler) => script.RunAsync(
        async () =>
        {
            await script.OnGrpcCall(context);
            return await handler();
        },
        context.CancellationToken);
}

public sealed class GrpcSecond : Second.SecondBase
{
    public override Task<Note> Ask(Note request, ServerCallContext context) => Task.FromResult(request);
}

[RpcService("doors.v1.Contract")]
public interface IContract
{
    Task<string> AskAsync(string text, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    Task<string> ReadAsync(string text, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> DownloadAsync(string text, CancellationToken cancellationToken = default);

    Task<string> UploadAsync(Stream body, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> ConverseAsync(IAsyncEnumerable<string> texts, CancellationToken cancellationToken = default);
}

public class Contract(Script script) : IContract
{
    public Task<string> AskAsync(string text, CancellationToken cancellationToken) => script.RunAsync(() => Task.FromResult(text), cancellationToken);

    public Task<string> ReadAsync(string text, CancellationToken cancellationToken) => AskAsync(text, cancellationToken);

    public async IAsyncEnumerable<string> DownloadAsync(string text, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return await AskAsync(text, cancellationToken);
    }

    public Task<string> UploadAsync(Stream body, CancellationToken cancellationToken) => script.RunAsync(() => new StreamReader(body).ReadToEndAsync(), cancellationToken);

    public IAsyncEnumerable<string> ConverseAsync(IAsyncEnumerable<string> texts, CancellationToken cancellationToken) =>
        texts.Select(async (string text, CancellationToken _) => await AskAsync(text, cancellationToken));
}
