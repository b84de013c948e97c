using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.CallBenchmarks.Patterns;
using RpcNet.Hosting;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>Hosts in the Production environment with default settings.</summary>
/// <param name="engine">Null for the default.</param>
internal sealed class RpcNetApplication(string? engine) : IApplication
{
    public async Task<(IHost Host, int Port)> StartServerAsync(string certificates)
    {
        var builder = CreateBuilder(certificates);
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Services.AddRpcNet().AddService<IPatterns, Service>();
        var host = builder.Build();
        await host.StartAsync();
        return (host, host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port);
    }

    public async Task<PatternClient> StartClientAsync(string certificates, int port)
    {
        var builder = CreateBuilder(certificates);
        var target = $"127.0.0.1:{port}";
        builder.Services.AddRpcClient<IPatterns>(target);
        var host = builder.Build();
        await host.StartAsync();
        return new RpcNetPatternClient(host, target);
    }

    private HostApplicationBuilder CreateBuilder(string certificates)
    {
        var builder = Host.CreateApplicationBuilder(
            new HostApplicationBuilderSettings { EnvironmentName = Environments.Production, ContentRootPath = certificates });
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddConsole(static c => c.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Configuration["RpcNet:Certificates:Directory"] = certificates;
        if (engine is not null)
        {
            builder.Configuration["RpcNet:Transport:Engine"] = engine;
        }

        return builder;
    }

    internal sealed class Service : IPatterns
    {
        public Task<Note> EchoAsync(Note note, CancellationToken cancellationToken) => Task.FromResult(note);

        public async IAsyncEnumerable<Note> ChatAsync(
            IAsyncEnumerable<Note> notes, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await foreach (var note in notes.WithCancellation(cancellationToken))
            {
                yield return note;
            }
        }

        public async IAsyncEnumerable<Note> ListAsync(long count, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            for (var i = 0L; i < count && !cancellationToken.IsCancellationRequested; i++)
            {
                yield return new Note(i, PatternData.Text);
            }
        }

        public async IAsyncEnumerable<Note> GenerateAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            while (true)
            {
                await Task.Delay(PatternData.TokenInterval, cancellationToken);
                yield return new Note(Stopwatch.GetTimestamp(), PatternData.Text);
            }
        }

        public Task<Page> GetPageAsync(long number, CancellationToken cancellationToken) =>
            Task.FromResult(new Page(number, PatternData.Page));

        public Task<Note> FindAsync(long number, CancellationToken cancellationToken) =>
            throw new RpcFaultException(RpcStatusCode.NotFound, "There's no such note.");

        public async Task<Note> WaitAsync(Note note, CancellationToken cancellationToken)
        {
            await Task.Delay(PatternData.Wait, cancellationToken);
            return note;
        }

        public Task<Stream> DownloadAsync(CancellationToken cancellationToken) =>
            Task.FromResult<Stream>(new MemoryStream(PatternData.File, writable: false));
    }
}
