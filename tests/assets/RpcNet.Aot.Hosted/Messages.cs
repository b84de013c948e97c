using System.Buffers;
using System.ComponentModel.DataAnnotations;
using System.Numerics;
using RpcNet.Serialization;

namespace Aot.Hosted;

public sealed record Account([Required] string Name, DateOnly Since, Uri? Home);

[RpcService("aot.Accounts")]
public interface IAccounts
{
    Task<Account> OpenAsync(Account account, CancellationToken cancellationToken = default);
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
        try
        {
            Check("a missing member is refused", null, await accounts.OpenAsync(account with { Name = null! }));
        }
        catch (RpcFaultException e)
        {
            Check($"validation names a missing member ({e.Message})", true, e.Message.Contains("field is required", StringComparison.Ordinal));
        }
    }

    private static T Copy<T>(T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(buffer, value);
        var bytes = buffer.WrittenMemory;
        return MessagePackRpcSerializer.Default.Deserialize<T>(ref bytes);
    }

    private sealed class Accounts : IAccounts
    {
        public Task<Account> OpenAsync(Account account, CancellationToken cancellationToken) => Task.FromResult(account);
    }
}
