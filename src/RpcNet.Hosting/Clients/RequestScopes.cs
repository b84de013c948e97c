using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Clients;

/// <summary>Tells the scope of each HTTP request its owner, when ASP.NET Core reports that the request starts.</summary>
internal sealed class RequestScopes : IObserver<KeyValuePair<string, object?>>, IDisposable
{
    private const string Request = "Microsoft.AspNetCore.Hosting.HttpRequestIn";
    private const string RequestStart = $"{Request}.Start";

    private readonly IDisposable? _subscription;

    public RequestScopes(IServiceProvider services) =>
        _subscription = services.GetService<DiagnosticListener>()?.Subscribe(this, static name => name is Request or RequestStart);

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: RequestStart, Value: { } http })
        {
            ScopeOwner.Claim(WebRequests.ReadServices(http));
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    public void Dispose() => _subscription?.Dispose();
}
