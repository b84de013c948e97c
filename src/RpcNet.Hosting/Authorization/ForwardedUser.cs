using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Serialization;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>A user as a member passes it on. design/wire-protocol.md has the format.</summary>
internal sealed partial record ForwardedUser(
    ForwardedUser.Identity[] Identities, string[] Schemes, DateTimeOffset? Expires,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Process = false)
{
    /// <summary>Returns no bytes for a caller who isn't authenticated.</summary>
    public static byte[] Write(CallerIdentity? caller, IReadOnlyCollection<string> claimTypes) => caller is not { IsAuthenticated: true }
        ? []
        : JsonSerializer.SerializeToUtf8Bytes(
            new([.. caller.User.Identities.Select(i => Identity.Of(i, claimTypes))], [.. caller.Schemes.Distinct()], caller.Expires, caller.IsProcess),
            Json.Default.ForwardedUser);

    /// <summary>Returns null for no bytes.</summary>
    /// <exception cref="JsonException">The bytes are malformed.</exception>
    public static CallerIdentity? Read(byte[] bytes)
    {
        var user = bytes.Length == 0 ? null : NotNull(JsonSerializer.Deserialize(bytes, Json.Default.ForwardedUser));
        if (user is null)
        {
            return null;
        }

        var label = user.Process ? CertificateIdentity.Process : null;
        return new(new(user.Identities.Select(i => NotNull(i).Restore(label))), user.Schemes, user.Expires)
        {
            ForwardedClaims = user.Identities.SelectMany(static i => i.Claims).Select(static c => c.Type),
        };
    }

    private static T NotNull<T>(T? value) => value ?? throw new JsonException("A value is null.");

    /// <param name="Type">The authentication type; null for an identity that only adds claims.</param>
    internal sealed record Identity(string? Type, string NameType, string RoleType, ClaimGroup[] Claims)
    {
        public static Identity Of(ClaimsIdentity identity, IEnumerable<string> claimTypes)
        {
            // The identity decides whether case counts. Otherwise a claim could mean more at the worker than here.
            var claims = claimTypes
                .Select(type => type switch
                {
                    ClaimTypes.Name => identity.NameClaimType,
                    ClaimTypes.Role => identity.RoleClaimType,
                    _ => type,
                })
                .Union(claimTypes).SelectMany(identity.FindAll).Distinct()
                .GroupBy(static c => (c.Type, c.ValueType, c.Issuer), static c => c.Value)
                .Select(static g => new ClaimGroup(g.Key.Type, g.Key.ValueType, g.Key.Issuer, [.. g]));
            var type = !identity.IsAuthenticated ? null : identity.AuthenticationType is { Length: > 0 } named ? named : "Forwarded";
            return new Identity(type, identity.NameClaimType, identity.RoleClaimType, [.. claims]);
        }

        public ClaimsIdentity Restore(string? label) => new(
            Claims.SelectMany(static c => NotNull(c).Values, static (c, value) => new Claim(c.Type, NotNull(value), c.ValueType, c.Issuer)),
            Type,
            NameType,
            RoleType)
        {
            Label = label,
        };
    }

    /// <summary>Claims that differ only in their values, such as a user's roles.</summary>
    internal sealed record ClaimGroup(string Type, string ValueType, string Issuer, string[] Values);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(ForwardedUser))]
    private sealed partial class Json : JsonSerializerContext;
}
