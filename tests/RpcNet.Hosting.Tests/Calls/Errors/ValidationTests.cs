using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Server;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Calls.Errors;

public sealed record Line([Range(1, 100)] int Quantity, [Required] string Product = "tea");

public sealed record Cart(List<Line> Lines, string Coupon = "") : IValidatableObject
{
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
        Coupon == "" ? [] : [new(validationContext.GetRequiredService<IRpcContextAccessor>().Context!.Method.Name, [nameof(Coupon)])];
}

[RpcService("tests.calls.Carts")]
public interface ICarts
{
    Task PlaceAsync(Cart cart, [Range(1, 3)] long copies, CancellationToken cancellationToken = default);

    IAsyncEnumerable<int> WatchAsync([Required] string? name, CancellationToken cancellationToken = default);

    Task<int> CountAsync([Range(1, 9)] IAsyncEnumerable<int> numbers, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Line> EchoAsync(IAsyncEnumerable<Line> lines, [Range(1, 3)] int copies, CancellationToken cancellationToken = default);

    [RpcError<FormatException>]
    Task<Stream> ConvertAsync([Required] Stream file, [Range(1, 3)] int copies = 1, CancellationToken cancellationToken = default);
}

[RpcService("tests.calls.LimitedFiles")]
public interface ILimitedFiles
{
    Task StoreAsync([MaxLength(10)] Stream file, CancellationToken cancellationToken = default);
}

public sealed class ValidationTests
{
    private readonly Carts _carts = new();

    [Fact]
    public async Task InvalidArguments_OfEveryKindOfMethod_AreRefusedBeforeTheHandler()
    {
        await using var host = await StartAsync();
        var client = host.CreateClient<ICarts>();

        var fault = await AssertInvalidAsync(() => client.PlaceAsync(new([new(1), new(-2)]), long.MaxValue), "cart.Lines[1].Quantity", "copies");
        Assert.Equal("cart.Lines[1].Quantity: The field Quantity must be between 1 and 100. copies: The field copies must be between 1 and 3.", fault.Message);
        Assert.False(fault.MayHaveExecuted);
        Assert.Equal("cart.Coupon: Place", (await AssertInvalidAsync(() => client.PlaceAsync(new([], "free"), 1), "cart.Coupon")).Message);
        await AssertInvalidAsync(async () => await client.WatchAsync(null).ToListAsync(), "name");
        await AssertInvalidAsync(async () => await client.EchoAsync(AsyncEnumerable.Empty<Line>(), 0).ToListAsync(), "copies");
        await AssertInvalidAsync(async () => await host.Channel.CallAsync<int, int>("a/Number", 0), "number");
        await AssertInvalidAsync(async () => await host.Channel.CallAsync<Line, int>("a/Line", new(0)), "line.Quantity");
        Assert.Equal(0, _carts.Created);

        await client.PlaceAsync(new([new(1)]), 1);
        Assert.Equal(1, _carts.Created);
    }

    [Fact]
    public async Task InvalidItem_EndsTheCall()
    {
        await using var host = await StartAsync();
        var client = host.CreateClient<ICarts>();

        Assert.Equal(9, await client.CountAsync(AsyncEnumerable.Range(1, 9)));
        Assert.True((await AssertInvalidAsync(() => client.CountAsync(AsyncEnumerable.Range(1, 20)), "numbers[9]")).MayHaveExecuted);
        await AssertInvalidAsync(async () => await client.EchoAsync(new Line[] { new(1), new(0) }.ToAsyncEnumerable(), 1).ToListAsync(), "lines[1].Quantity");
    }

    [Fact]
    public async Task RequiredMember_ThatTheSerializerRefusesAsNull_HasItsPathAmongTheOthers()
    {
        await using var host = await StartAsync();
        var client = host.CreateClient<ICarts>();
        List<Line> lines = [new(1), new(0, null!)];

        await AssertInvalidAsync(() => client.PlaceAsync(new(lines), 0), "cart.Lines[1].Quantity", "cart.Lines[1].Product", "copies");
        await AssertInvalidAsync(async () => await client.EchoAsync(lines.ToAsyncEnumerable(), 1).ToListAsync(), "lines[1].Quantity", "lines[1].Product");
        Assert.Contains("can't be read", (await AssertInvalidAsync(() => client.PlaceAsync(new(null!, "free"), 1))).Message);
    }

    [Fact]
    public async Task ThousandsOfErrors_TheFirstOnesArrive()
    {
        await using var host = await StartAsync();

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => host.CreateClient<ICarts>().PlaceAsync(new([.. Enumerable.Repeat(new Line(0), 5000)]), 1));

        Assert.InRange(fault.ValidationErrors.Count, 50, 200);
        Assert.Contains("at least 200 errors in all", fault.Message);
    }

    [Fact]
    public async Task MethodWithAStream_HasValidationAndErrors_ButNoRulesForItsBytes()
    {
        await using var host = await StartAsync();
        var limited = new RpcServiceMap().AddService<ILimitedFiles>(static _ => null!).AddValidation();

        await AssertInvalidAsync(() => host.CreateClient<ICarts>().ConvertAsync(Stream.Null, 0), "copies");
        await Assert.ThrowsAsync<FormatException>(() => host.CreateClient<ICarts>().ConvertAsync(Stream.Null));
        Assert.Contains("'file'", Assert.Throws<InvalidOperationException>(() => new RpcServer(limited, new())).Message);
    }

    private static async Task<RpcFaultException> AssertInvalidAsync(Func<Task> call, params string[] paths)
    {
        var fault = await Assert.ThrowsAsync<RpcFaultException>(call);
        Assert.Equal(RpcStatusCode.InvalidArgument, fault.Status);
        Assert.Equal(paths, fault.ValidationErrors.Keys);
        return fault;
    }

    private Task<RpcTestHost> StartAsync() => RpcTestHost.StartAsync(builder => builder.Services.AddTransient(_ => _carts.Create())
        .AddRpcNet().AddValidation().AddService<ICarts, Carts>()
        .MapUnary("a/Number", static ([Range(1, 2)] int number, CancellationToken _) => ValueTask.FromResult(number))
        .MapUnary<Line, int>("a/Line", static (line, _, _) => new(line.Quantity)));

    private sealed class Carts : ICarts
    {
        public int Created;

        public Carts Create()
        {
            Interlocked.Increment(ref Created);
            return this;
        }

        public Task PlaceAsync(Cart cart, long copies, CancellationToken cancellationToken) => Task.CompletedTask;

        public IAsyncEnumerable<int> WatchAsync(string? name, CancellationToken cancellationToken) => AsyncEnumerable.Empty<int>();

        public async Task<int> CountAsync(IAsyncEnumerable<int> numbers, CancellationToken cancellationToken) => await numbers.CountAsync(cancellationToken);

        public IAsyncEnumerable<Line> EchoAsync(IAsyncEnumerable<Line> lines, int copies, CancellationToken cancellationToken) => lines;

        public Task<Stream> ConvertAsync(Stream file, int copies, CancellationToken cancellationToken) => throw new FormatException();
    }
}
