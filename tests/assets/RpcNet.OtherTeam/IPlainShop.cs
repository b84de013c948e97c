using RpcNet;

#pragma warning disable RPCNET039 // The callbacks of Invoice do nothing.

namespace OtherTeam;

[RpcService("teams.Plain")]
public interface IPlainShop
{
    Task<Price> Value(Price value, CancellationToken cancellationToken = default);

    Task<Order> Member(Order value, CancellationToken cancellationToken = default);

    Task<List<Price>> List(List<Price> value, CancellationToken cancellationToken = default);

    Task<Offer> Union(Offer value, CancellationToken cancellationToken = default);

    Task<Invoice> Callbacks(Invoice value, CancellationToken cancellationToken = default);

    Task<Weight> Surrogate(Weight value, CancellationToken cancellationToken = default);

    Task<Size> Attributed(Size value, CancellationToken cancellationToken = default);

    Task Several(int count, Price value, CancellationToken cancellationToken = default);

    Task Optional(Price value, int count = 1, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Price> Stream(IAsyncEnumerable<Price> values, CancellationToken cancellationToken = default);

    Task Validated(Review value, CancellationToken cancellationToken = default);

    [RpcError<TooCheapException>(RpcStatusCode.FailedPrecondition)]
    Task Fail(CancellationToken cancellationToken = default);
}
