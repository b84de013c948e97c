namespace RpcNet.Serialization.Tests.Versions;

// Three versions of one service. Each adds an optional parameter to every method.
#pragma warning disable RPCNET018

[RpcService("tests.Growing")]
public interface IVersion0
{
    Task<string> None();

    Task<string> Two(int a, int z);

    Task<string> Text(string a);

    Task<string> List(List<string?>? a);

    Task<string> Tuple((string?, string?)? a);

    Task<string> Keys(Pair? a);

    Task<string> Union(IBooking a);

    Task<string> Time(DateTimeOffset a);

    IAsyncEnumerable<string> Down(List<string?>? a);

    Task<string> Up(IAsyncEnumerable<int> items);

    IAsyncEnumerable<string> Both(string a, Stream bytes);
}

[RpcService("tests.Growing")]
public interface IVersion1
{
    Task<string> None(string? b = "b");

    Task<string> Two(int a, int z, string? b = "b");

    Task<string> Text(string a, string? b = "b");

    Task<string> List(List<string?>? a, string? b = "b");

    Task<string> Tuple((string?, string?)? a, string? b = "b");

    Task<string> Keys(Pair? a, string? b = "b");

    Task<string> Union(IBooking a, string? b = "b");

    Task<string> Time(DateTimeOffset a, string? b = "b");

    IAsyncEnumerable<string> Down(List<string?>? a, string? b = "b");

    Task<string> Up(IAsyncEnumerable<int> items, string? b = "b");

    IAsyncEnumerable<string> Both(string a, Stream bytes, string? b = "b");
}

[RpcService("tests.Growing")]
public interface IVersion2
{
    Task<string> None(string? b = "b", int c = 3);

    Task<string> Two(int a, int z, string? b = "b", int c = 3);

    Task<string> Text(string a, string? b = "b", int c = 3);

    Task<string> List(List<string?>? a, string? b = "b", int c = 3);

    Task<string> Tuple((string?, string?)? a, string? b = "b", int c = 3);

    Task<string> Keys(Pair? a, string? b = "b", int c = 3);

    Task<string> Union(IBooking a, string? b = "b", int c = 3);

    Task<string> Time(DateTimeOffset a, string? b = "b", int c = 3);

    IAsyncEnumerable<string> Down(List<string?>? a, string? b = "b", int c = 3);

    Task<string> Up(IAsyncEnumerable<int> items, string? b = "b", int c = 3);

    IAsyncEnumerable<string> Both(string a, Stream bytes, string? b = "b", int c = 3);
}

[MessagePack.MessagePackObject]
public sealed record Pair([property: MessagePack.Key(0)] string? First, [property: MessagePack.Key(1)] string? Second);
