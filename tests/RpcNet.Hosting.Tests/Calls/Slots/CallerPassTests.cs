using System.Net;
using System.Security.Claims;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Memory;
using RpcNet.Queues;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>A pass lets one waiting call in, and nothing else.</summary>
public sealed class CallerPassTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ServerMethod _method = CreateMethod();
    private readonly SlotQueue _queue = new("jobs", slots: 1, maxWaiting: 10);
    private readonly CallerPasses _passes;

    public CallerPassTests() => _passes = new CallerPasses(new TicketBook(_time));

    [Fact]
    public void Pass_AdmitsOneCallOfItsMethod()
    {
        var pass = Issue();
        var first = Present(_method, pass);
        var second = Present(_method, pass);

        Assert.Null(Present(CreateMethod(), pass).Admission.TokenCaller);
        _passes.Use(first);
        Assert.Throws<RpcFaultException>(() => _passes.Use(second));
        _passes.Leave(first, fault: null);
        Assert.Null(Present(_method, pass).Admission.TokenCaller);
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 24 * 60)]
    public void Pass_EndsWithoutItsCaller_OrAfterADay(bool keepsWaiting, int minutes)
    {
        var pass = Issue();
        if (keepsWaiting)
        {
            _queue.TryEnter(new SlotClaim("ann", _method.Load), isCounted: true);
        }

        for (var i = 0; i < minutes; i++)
        {
            Assert.NotNull(Present(_method, pass).Admission.TokenCaller);
            _time.Advance(TimeSpan.FromMinutes(1));
        }

        Assert.Null(Present(_method, pass).Admission.TokenCaller);
    }

    [Fact]
    public void Passes_AreBounded() => Assert.Equal(4096, Enumerable.Range(0, 5000).Count(_ => Issue() != SlotTickets.None));

    private static UnaryServerMethod<long, int> CreateMethod() => new(SlotTickets.Drop, static (_, _, _) => default);

    private long Issue()
    {
        var call = new Call(_method, CallerTerms.None);
        call.Admission.TokenCaller = new(new CallerIdentity(new ClaimsPrincipal()));
        return _passes.AddTo(new SlotTicket(-1), call, _queue, new SlotClaim("ann", _method.Load)).Pass;
    }

    private Call Present(ServerMethod method, long pass)
    {
        var call = new Call(method, new CallerTerms(User: 1, pass, UsesPass: true, MayRenew: false));
        call.Admission.TokenCaller = _passes.Find(call);
        return call;
    }

    private sealed class Call : LocalCall
    {
        public Call(ServerMethod method, CallerTerms terms)
            : base(method, metadata: null, CancellationToken.None) => SlotTerms = new() { Caller = terms };

        public override CallMemory Memory => throw new NotSupportedException();

        public override IPEndPoint RemoteEndPoint => throw new NotSupportedException();

        public override T ReadRequest<T>(RpcMarshaller<T> marshaller) => throw new NotSupportedException();

        public override IAsyncEnumerable<T> ReadItems<T>(RpcMarshaller<T> marshaller) => throw new NotSupportedException();

        public override Task WriteItemsAsync<T>(ServerCallContext context, IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller) =>
            throw new NotSupportedException();

        public override void SerializeResponse() => throw new NotSupportedException();

        protected override ValueTask ReceiveBodyAsync() => throw new NotSupportedException();
    }
}
