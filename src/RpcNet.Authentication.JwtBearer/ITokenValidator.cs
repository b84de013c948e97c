using RpcNet.Hosting;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Decides about a bearer token. Can be called concurrently.</summary>
internal interface ITokenValidator
{
    /// <summary>The name by which policies ask for its tokens.</summary>
    string Scheme { get; }

    /// <summary>Returns a success or a failure, never the default value.</summary>
    ValueTask<RpcAuthenticationResult> ValidateAsync(string token, RpcCallContext context);
}
