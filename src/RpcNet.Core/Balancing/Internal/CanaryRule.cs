using RpcNet.Input;

namespace RpcNet.Balancing;

/// <summary>Divides servers and calls into two sides, canary and stable. Immutable.</summary>
/// <param name="Matches">Whether a server with these tags is a canary.</param>
/// <param name="Percent">The canaries' share of the calls.</param>
/// <param name="Header">The metadata key that states a call's side; null for none.</param>
internal sealed record CanaryRule(string Tags, Func<IReadOnlyDictionary<string, string>, bool> Matches, double Percent, string? Header)
{
    /// <summary>Whether an evenly distributed number is within the share. It stays there when the share grows.</summary>
    public bool Includes(ulong lot) => (lot >> 11) < Percent / 100 * (1UL << 53);

    /// <summary>Returns whether the metadata asks for a canary; null if it asks for neither side.</summary>
    public bool? ReadSide(RpcMetadata? metadata) =>
        Header is not null && metadata?[Header] is { } text && ChoiceText.ReadBoolean(text) is { IsValid: true } side ? side.Value : null;

    /// <summary>Returns options whose metadata states the side, so that the server can pass it on.</summary>
    public RpcCallOptions? WriteSide(RpcCallOptions? options, bool isCanary)
    {
        if (Header is null || ReadSide(options?.Metadata) is not null)
        {
            return options;
        }

        options ??= new RpcCallOptions();
        var metadata = new RpcMetadata { { Header, isCanary ? "true" : "false" } };
        metadata.AddAll(options.Metadata.Where(e => !e.Key.Equals(Header, StringComparison.OrdinalIgnoreCase)));
        return options with { Metadata = metadata };
    }
}
