using System.Runtime.CompilerServices;
using RpcNet.Compatibility.App.Contracts;

namespace RpcNet.Compatibility.App.Services;

/// <summary>Reports every state, kind of event and optional field with fixed values, which a real cluster doesn't do on demand.</summary>
internal sealed class ScriptedAdmin : IAdmin
{
    public const int MemberStates = 4;
    private const int EventKinds = 12;

    /// <summary>Newer members have more kinds of events, and every version's tool must print them.</summary>
    private const int LaterKind = 99;

    public async IAsyncEnumerable<Update> WatchAsync(WatchRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (time, span) = (DateTimeOffset.UnixEpoch, TimeSpan.FromSeconds(1.5));
        var members = Enumerable.Range(0, MemberStates).Select(state => new Member(
            $"m{state}", $"name{state}", 1, "127.0.0.1:0", state, time, true, "slow", 0.5, 3, span, new() { ["zone"] = "eu" }, "1.0", "0.6.0", "late", time + span));
        var events = Enumerable.Range(0, EventKinds).Append(LaterKind)
            .Select(kind => new MemberEvent(time, kind, "m1", "m0", "text"));
        var traffic = new Traffic(
            [new("m0", "a/B", span, new() { [0] = 9, [5] = 1 }, new() { [10] = 9, [20] = 1 })], [new(time, "m0", "a/B", 5, span, "web")]);
        yield return new Update(time, "m0", true, [.. members], [], [.. events], traffic);
        if (request.Follow)
        {
            yield return new Update(time, "m0", true, [], ["m1"], [], traffic);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
