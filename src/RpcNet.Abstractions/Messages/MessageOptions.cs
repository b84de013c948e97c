using System.Runtime.CompilerServices;
using System.Text.Json;

namespace RpcNet.Messages;

/// <summary>What a contract's <see cref="RpcServiceAttribute"/> says about its messages.</summary>
internal readonly record struct MessageOptions(bool AllowNullMembers, bool PreserveDateTime)
{
    public const int Combinations = 4;

    /// <summary>The options of the contract whose message this thread writes, reads or describes.</summary>
    public static MessageOptions Current
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => MessageScope.AnyHasOptions && MessageScope.Current is { } scope ? scope.Options : default;
    }

    /// <summary>A number below <see cref="Combinations"/>, for caches.</summary>
    public int Index => (AllowNullMembers ? 1 : 0) | (PreserveDateTime ? 2 : 0);

    /// <summary>Makes System.Text.Json follow these options. The application's own converters still come first.</summary>
    public void ApplyTo(JsonSerializerOptions json)
    {
        if (AllowNullMembers)
        {
            json.RespectNullableAnnotations = false;
        }

        if (PreserveDateTime)
        {
            json.Converters.Add(ClockTimeJsonConverter.Instance);
        }
    }
}
