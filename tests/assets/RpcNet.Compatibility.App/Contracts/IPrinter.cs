namespace RpcNet.Compatibility.App.Contracts;

[RpcService("compatibility.Printer")]
public interface IPrinter
{
    /// <summary>Returns the pages in reverse order.</summary>
    [RpcConcurrencyLimit(1)]
    ValueTask<List<Sheet>> PrintAsync(List<Sheet> pages, CancellationToken cancellationToken = default);
}

public sealed record Sheet(int Number, string Heading);
