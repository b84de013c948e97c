using System.Net;
using System.Security.Cryptography;
using Microsoft.IdentityModel.Tokens;

namespace RpcNet.AspNetCore.Tests.Tokens;

/// <summary>An OpenID Connect provider in memory.</summary>
internal sealed class IdentityProvider : HttpMessageHandler
{
    public const string Address = "https://login.test";

    public ECDsaSecurityKey Key { get; set; } = CreateKey();

    public static ECDsaSecurityKey CreateKey() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256)) { KeyId = $"{Guid.NewGuid()}" };

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var key = JsonWebKeyConverter.ConvertFromECDsaSecurityKey(Key);
        var document = request.RequestUri!.AbsolutePath switch
        {
            "/keys" => $$"""{ "keys": [{ "kty": "EC", "crv": "P-256", "kid": "{{key.Kid}}", "x": "{{key.X}}", "y": "{{key.Y}}" }] }""",
            "/.well-known/openid-configuration" or "/metadata" => $$"""{ "issuer": "{{Address}}", "jwks_uri": "{{Address}}/keys" }""",
            _ => null,
        };
        return Task.FromResult(new HttpResponseMessage(document is null ? HttpStatusCode.NotFound : HttpStatusCode.OK) { Content = new StringContent(document ?? "") });
    }
}
