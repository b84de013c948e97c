using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Authorization;

namespace AspNetCore.Tests.GrpcAndHttp.Browsers;

public sealed record Page(int Number, string Text);

public sealed record Mark
{
    [PolyType.PropertyShape]
    public int Number { get; private set; }

    public static Mark At(int number) => new() { Number = number };
}

[RpcService("doors.v1.Archive")]
public interface IArchive
{
    [RpcMethod(ReadOnly = true)]
    Task<Stream> OpenAsync(CancellationToken cancellationToken = default);

    [RpcMethod(ReadOnly = true)]
    Task<Stream> OpenAtAsync([RpcResume] long offset = 0, CancellationToken cancellationToken = default);

    [RpcMethod(ReadOnly = true)]
    Task<string> FindAsync(string name, int[] years, Page? near = null, CancellationToken cancellationToken = default);

    [Authorize(Roles = "clerk")]
    [RpcMethod(ReadOnly = true)]
    Task<string> PeekAsync(CancellationToken cancellationToken = default);

    [RpcMethod(ReadOnly = true)]
    IAsyncEnumerable<Mark> MarkAsync([RpcResume] Mark? last = null, CancellationToken cancellationToken = default);

    [RpcMethod(ReadOnly = true)]
    Task<Stream> OpenSecretAsync(CancellationToken cancellationToken = default);

    Task<Stream> RenderAsync(CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    Task DeleteAsync(CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    Task<string> PutAsync(Stream content, CancellationToken cancellationToken = default);

    [RpcMethod(ReadOnly = true)]
    IAsyncEnumerable<int> CountAsync(int to, [RpcResume] int from = 0, bool fails = false, CancellationToken cancellationToken = default);

    [RpcMethod(ReadOnly = true)]
    IAsyncEnumerable<Page> TurnAsync(string text, [RpcResume] Page? last = null, CancellationToken cancellationToken = default);
}

/// <summary>What the workers of a test share.</summary>
internal sealed class Stacks
{
    public Func<Stream> Open { get; set; } = static () => Stream.Null;

    public bool IsOfficeOpen { get; set; }

    public RpcMetadata Metadata { get; set; } = [];

    /// <summary>The offset of each download.</summary>
    public ConcurrentQueue<long> Opened { get; } = new();

    /// <summary>Runs when the first half of an upload has been read.</summary>
    public Func<IServiceProvider, CancellationToken, Task> OnUpload { get; set; } = static (_, _) => Task.CompletedTask;

    public static Stream Unseekable(byte[] bytes) => PipeReader.Create(new ReadOnlySequence<byte>(bytes)).AsStream();

    public Deployment CreateDeployment(Action<WebApplicationBuilder>? configure = null, Action<WebApplication>? use = null)
    {
        return new Deployment
        {
            Serve = rpc =>
            {
                rpc.Services.AddSingleton(this).AddAuthorizationBuilder()
                    .AddPolicy("Office", policy => policy.RequireAssertion(_ => IsOfficeOpen));
                rpc.AddService<IArchive, Archive>();
            },
            ConfigureWorker = configure,
            MapWorker = Map,
            ConfigureFront = builder =>
            {
                builder.Services.AddRpcClient<IArchive>(Deployment.Target);
                configure?.Invoke(builder);
            },
            MapFront = Map,
        };

        void Map(WebApplication app)
        {
            use?.Invoke(app);
            app.MapRpcService<IArchive>(static method => method.Name != "Peek");
            app.MapRpcService<IArchive>(static method => method.Name == "Peek").WithName("peek");
        }
    }
}

internal sealed class Archive(Stacks stacks, IRpcContextAccessor calls, IServiceProvider services) : IArchive
{
    public Task<Stream> OpenAsync(CancellationToken cancellationToken) => OpenAtAsync(0, cancellationToken);

    public async Task<Stream> OpenAtAsync(long offset, CancellationToken cancellationToken)
    {
        stacks.Opened.Enqueue(offset);
        foreach (var (key, value) in stacks.Metadata)
        {
            calls.Context!.ResponseMetadata.Add(key, value.Text!);
        }

        var stream = stacks.Open();
        await stream.ReadAtLeastAsync(new byte[offset], (int)offset, throwOnEndOfStream: false, cancellationToken);
        return stream;
    }

    public Task<string> FindAsync(string name, int[] years, Page? near, CancellationToken cancellationToken) =>
        Task.FromResult($"{name}|{string.Join(',', years)}|{near?.Text}");

    public Task<string> PeekAsync(CancellationToken cancellationToken) => Task.FromResult("secret");

    public IAsyncEnumerable<Mark> MarkAsync(Mark? last, CancellationToken cancellationToken) =>
        AsyncEnumerable.Range(1, 2).Select(Mark.At).Skip(last?.Number ?? 0);

    [Authorize("Office")]
    public Task<Stream> OpenSecretAsync(CancellationToken cancellationToken) =>
        Task.FromResult<Stream>(new RpcFile(new MemoryStream(new byte[10]), "secret"));

    [RpcConcurrencyLimit(1)]
    public Task<Stream> RenderAsync(CancellationToken cancellationToken) => Task.FromResult(stacks.Open());

    public Task DeleteAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task<string> PutAsync(Stream content, CancellationToken cancellationToken)
    {
        var bytes = new MemoryStream();
        var half = new byte[content.Length / 2];
        await content.ReadExactlyAsync(half, cancellationToken);
        bytes.Write(half);
        await stacks.OnUpload(services, cancellationToken);
        await content.CopyToAsync(bytes, cancellationToken);
        return $"{((RpcFile)content).ContentType} {Convert.ToHexString(SHA256.HashData(bytes.ToArray()))}";
    }

    public async IAsyncEnumerable<int> CountAsync(
        int to, int from, bool fails, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var number = from + 1; number <= to; number++)
        {
            await Task.Yield();
            yield return 10 * number;
        }

        if (fails)
        {
            throw new RpcFaultException(RpcStatusCode.NotFound, "gone");
        }
    }

    public IAsyncEnumerable<Page> TurnAsync(string text, Page? last, CancellationToken cancellationToken) =>
        AsyncEnumerable.Range(1, 3).Select(number => new Page(number, last?.Text ?? text)).Skip(last?.Number ?? 0);
}
