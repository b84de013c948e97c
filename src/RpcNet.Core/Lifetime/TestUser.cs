using System.Security.Claims;

namespace RpcNet.Lifetime;

/// <summary>The user that a test names with WithUser. Only a test host believes it. To any other server, it's malformed.</summary>
internal static class TestUser
{
    /// <summary>A member's user is JSON, which can't begin with this byte.</summary>
    private const byte Mark = 0;

    public static bool IsIn(byte[] bytes) => bytes is [Mark, ..];

    public static byte[] Write(ClaimsPrincipal user)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Mark);
        user.WriteTo(writer);
        return stream.ToArray();
    }

    public static ClaimsPrincipal Read(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes, 1, bytes.Length - 1));
        return new ClaimsPrincipal(reader);
    }
}
