namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>The methods of <see cref="IExchange"/> with a declared error.</summary>
[RpcService("tests.calls.DeclaringExchange")]
[RpcError<OutOfStockException>]
public interface IDeclaringExchange : IExchange;
