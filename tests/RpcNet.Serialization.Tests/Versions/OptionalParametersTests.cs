using System.Buffers;
using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Descriptions;
using RpcNet.Testing;

namespace RpcNet.Serialization.Tests.Versions;

public sealed class OptionalParametersTests
{
    private static readonly Type[] Versions = [typeof(IVersion0), typeof(IVersion1), typeof(IVersion2)];
    private static readonly object[] Defaults = ["b", 3];
    private static readonly object[] Given = ["x", 9];
    private static readonly JsonSerializerOptions Json = new() { IncludeFields = true };

    /// <summary>Many of these values have the same bytes as a list of arguments.</summary>
    private static readonly (string Method, object?[] Arguments)[] Calls =
    [
        ("None", []), ("Two", [1, 2]), ("Text", ["a"]), ("Text", [new string('a', 20_000)]),
        ("List", [null]), ("List", [new List<string?>()]), ("List", [new List<string?> { null, "y" }]),
        ("Tuple", [null]), ("Tuple", [((string?)null, "y")]), ("Keys", [null]), ("Keys", [new Pair(null, "y")]),
        ("Union", [new Deposit(1)]), ("Time", [DateTimeOffset.UnixEpoch]),
        ("Down", [null]), ("Down", [new List<string?> { null, "y" }]), ("Up", [AsyncEnumerable.Range(0, 2)]), ("Both", ["a", Stream.Null]),
    ];

    [Theory(Timeout = 60_000)]
    [Tier(Tier.CI)]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public Task Server_CalledByEveryVersion_GetsWhatWasSentOrItsDefaults(int served) => WithServerAsync(served, async channel =>
    {
        object[] clients = [new Version0Client(channel), new Version1Client(channel), new Version2Client(channel)];
        for (var calling = 0; calling < clients.Length; calling++)
        {
            var shared = Math.Min(calling, served);
            foreach (var (method, arguments) in Calls)
            {
                var call = Versions[calling].GetMethod(method)!.Invoke(clients[calling], [.. arguments, .. Given[..calling]]);
                var answer = call is Task<string> task ? await task : await ((IAsyncEnumerable<string>)call!).SingleAsync();
                Assert.Equal(Format([.. arguments, .. Given[..shared], .. Defaults[shared..served]]), answer);
            }
        }
    });

    [Fact(Timeout = 60_000)]
    public Task Json_CanLeaveOutOptionalArguments() => WithServerAsync(2, static async channel =>
    {
        var description = await RpcServerDescription.GetAsync(channel);
        Assert.Equal("""["b",3]""", await CallAsync("None", "{}"));
        Assert.Equal("""["b",9]""", await CallAsync("None", """{"c":9}"""));
        Assert.Equal("""[null,3]""", await CallAsync("None", """{"b":null}"""));
        Assert.Equal("""[[null,"y"],"b",3]""", await CallAsync("List", """[null,"y"]"""));
        Assert.Equal("""["a","b",9]""", await CallAsync("Both", """{"a":"a","c":9}"""));
        Assert.StartsWith("a: missing", (await Assert.ThrowsAsync<JsonException>(() => CallAsync("Text", """{"c":9}"""))).Message);

        async Task<string?> CallAsync(string method, string json) =>
            (await description.Methods.Single(m => m.Name == method).InvokeAsync(channel, JsonElement.Parse(json)).SingleAsync()).GetString();
    });

    [Fact]
    public void Request_WithoutAStatedForm_IsReadUnlessItHasTwoMeanings()
    {
        Assert.Equal(("b", 3), Convert(Version0Contract.NoneMethod, default, Version2Contract.NoneMethod));
        Assert.Equal(("x", 3), Convert(Version1Contract.NoneMethod, "x", Version2Contract.NoneMethod));
        Assert.Equal(("a", "x", 3), Convert(Version1Contract.TextMethod, ("a", "x"), Version2Contract.TextMethod));
        Assert.Equal((1, 2, "b"), Convert(Version0Contract.TwoMethod, (1, 2), Version1Contract.TwoMethod));
        Assert.Equal((new Pair("x", "y"), "b"), Convert(Version0Contract.KeysMethod, new Pair("x", "y"), Version1Contract.KeysMethod));
        Assert.Equal((new Deposit(1), "b"), Convert(Version0Contract.UnionMethod, new Deposit(1), Version1Contract.UnionMethod));
        Assert.Equal((DateTimeOffset.UnixEpoch, "b"), Convert(Version0Contract.TimeMethod, DateTimeOffset.UnixEpoch, Version1Contract.TimeMethod));
        Assert.Equal((null, "y"), Convert(Version1Contract.KeysMethod, (null, "y"), Version1Contract.KeysMethod));
        Assert.Throws<RpcSerializationException>(static () => Convert(Version0Contract.KeysMethod, new Pair(null, "y"), Version2Contract.KeysMethod));
        Assert.Throws<RpcSerializationException>(static () => Convert(Version0Contract.NoneMethod, default, Version2Contract.TextMethod));
    }

    private static TTo Convert<TFrom, TTo>(RpcUnaryMethod<TFrom, string> from, TFrom request, RpcUnaryMethod<TTo, string> to)
    {
        var payload = new ArrayBufferWriter<byte>();
        from.Request.Write(MessagePackRpcSerializer.Default, payload, request);
        return to.Request.Read(MessagePackRpcSerializer.Default, payload.WrittenMemory);
    }

    private static string Format(object?[] arguments) => JsonSerializer.Serialize(arguments.Where(static a => a is not (Stream or IAsyncEnumerable<int>)), Json);

    private static async Task WithServerAsync(int version, Func<RpcInvoker, Task> test)
    {
        await using var server = await RpcTestHost.StartAsync(
            builder => _ = DispatchProxy.Create(Versions[version], typeof(Mirror)) switch
            {
                IVersion0 service => builder.Services.AddRpcNet().AddService(service),
                IVersion1 service => builder.Services.AddRpcNet().AddService(service),
                var service => builder.Services.AddRpcNet().AddService((IVersion2)service),
            });
        await test(server.Channel);
    }

    /// <summary>Answers with the arguments that it got.</summary>
    public class Mirror : DispatchProxy
    {
        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.ReturnType == typeof(Task<string>) ? Task.FromResult(Format(args!)) : AsyncEnumerable.Repeat(Format(args!), 1);
    }
}
