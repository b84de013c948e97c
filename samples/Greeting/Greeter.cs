using Microsoft.Extensions.Logging;
using RpcNet;

namespace Greeting;

/// <summary>The server's side of the contract.</summary>
internal sealed class Greeter(ILogger<Greeter> logger) : IGreeter
{
    public ValueTask<string> GreetAsync(string name, CancellationToken cancellationToken)
    {
        logger.LogInformation("Greeting {Name}", RpcText.ToPrintable(name));
        return new($"Hello {name}!");
    }
}
