using Microsoft.Extensions.Hosting;

namespace RpcNet.CallBenchmarks.Patterns;

/// <summary>A system's server and client, as its manual has them. Both show the certificate in their folder.</summary>
internal interface IApplication
{
    Task<(IHost Host, int Port)> StartServerAsync(string certificates);

    Task<PatternClient> StartClientAsync(string certificates, int port);
}
