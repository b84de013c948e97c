using System.Buffers;
using System.ComponentModel.DataAnnotations;
using System.Numerics;
using RpcNet.Serialization;

namespace Aot.Hosted;

public sealed record Account([Required] string Name, DateOnly Since, Uri? Home);

public abstract class Keyed
{
    public string? Key { get; set; }
}

public sealed class Payment : Keyed
{
    public List<string> Labels { get; set; } = [];
}

[RpcService("aot.Accounts")]
public interface IAccounts
{
    Task<Account> OpenAsync(Account account, CancellationToken cancellationToken = default);

    Task<string?> PayAsync(Payment payment, CancellationToken cancellationToken = default);
}

/// <summary>What works with generated codecs alone. eng/aot-check.sh checks that the program has no converters of the library.</summary>
internal static class Messages
{
    public static async Task CheckAsync()
    {
        Check<BigInteger?>("a scalar without a contract", BigInteger.One << 70, Copy<BigInteger?>(BigInteger.One << 70));
        Check("an array without a contract", 1.5f, Copy<float[]>([1.5f])[0]);
        Check("a dictionary without a contract", "b", Copy(new Dictionary<string, string> { ["a"] = "b" })["a"]);

        using var host = await StartAsync(static rpc => rpc.AddService<IAccounts, Accounts>().AddValidation());
        await using var channel = host.Get<IRpcChannelFactory>().Create(host.GetAddress());
        var accounts = channel.CreateClient<IAccounts>();
        var account = new Account("a", new(2026, 1, 2), new("https://example.com/a"));
        Check("scalars", account, await accounts.OpenAsync(account));
        await CheckFilterAsync(host);
        try
        {
            Check("a missing member is refused", null, await accounts.OpenAsync(account with { Name = null! }));
        }
        catch (RpcFaultException e)
        {
            Check($"validation names a missing member ({e.Message})", true, e.Message.Contains("field is required", StringComparison.Ordinal));
        }
    }

    private static async Task CheckFilterAsync(IHost host)
    {
        var filter = new KeyFilter();
        await using var channel = host.Get<IRpcChannelFactory>().Create(host.GetAddress(), o => o.AddFilter(filter));
        var payment = new Payment();
        Check("a filter's key reaches the server", "key", await channel.CreateClient<IAccounts>().PayAsync(payment));
        Check("a filter's changes reach the caller", "key label", $"{payment.Key} {string.Concat(payment.Labels)}");
    }

    private static T Copy<T>(T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(buffer, value);
        var bytes = buffer.WrittenMemory;
        return MessagePackRpcSerializer.Default.Deserialize<T>(ref bytes);
    }

    private sealed class KeyFilter : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            var seen = (Payment)context.Request!;
            seen.Key ??= "key";
            seen.Labels.Add("label");
            return next(context);
        }
    }

    private sealed class Accounts : IAccounts
    {
        public Task<Account> OpenAsync(Account account, CancellationToken cancellationToken) => Task.FromResult(account);

        public Task<string?> PayAsync(Payment payment, CancellationToken cancellationToken) => Task.FromResult(payment.Key);
    }
}
