namespace RpcNet.Hosting.Authorization;

/// <summary>An authenticator whose credentials differ between servers, and between the authentication schemes that policies name.</summary>
internal interface ISchemeAuthenticator : IRpcAuthenticator
{
    /// <summary>Returns the authenticator of one server. Called once for each, when the host starts.</summary>
    /// <param name="name">The server's name; null for the process's own.</param>
    /// <exception cref="RpcNetStartupException">Its options accept no credentials.</exception>
    ISchemeAuthenticator ForServer(string? name);

    /// <summary>Tries the schemes that a method asks for, and then the default one. Can be called concurrently.</summary>
    ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context, IReadOnlyList<string> schemes);
}
