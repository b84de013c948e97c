using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Grpc.Methods;
using RpcNet.Threading;

namespace RpcNet.Grpc.Gateway;

/// <summary>
/// The gRPC services of a target's servers, which can differ. It asks all of them when a method is unknown, and now and then while it's used.
/// </summary>
/// <remarks>All members can be called concurrently.</remarks>
/// <param name="expected">The services that the application has named.</param>
internal sealed class TargetCatalog(RpcChannel channel, string[] expected, TimeProvider time, ILogger logger)
{
    private const int MaxParallelQuestions = 32;
    private const int MaxKeptMethods = 10_000;

    /// <summary>Calls to unknown methods can't make the gateway ask the same servers more often.</summary>
    private static readonly TimeSpan MinAge = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(30);
    private static readonly RpcCallOptions Question = new() { Timeout = TimeSpan.FromSeconds(5) };
    private static readonly Extension<MethodOptions, ByteString> HttpRule = new(72295728, FieldCodec.ForBytes(72295728 << 3 | 2));

    private readonly ConcurrentDictionary<string, bool> _withHttpRules = new();
    private readonly Lock _gate = new();
    private readonly LogLimiter _failures = new(time, TimeSpan.FromSeconds(10));

    /// <summary>A method stays when its servers have gone, so that its calls wait for new ones as those of any client do.</summary>
    private readonly ConcurrentDictionary<(string Service, string Name), RpcMethod> _methods = new();
    private readonly ConcurrentDictionary<RpcEndpoint, Listing> _listings = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableArray<RpcEndpoint> _asked = [];
    private Task<bool> _refresh = Task.FromResult(false);
    private long _refreshedAt;
    private bool _hasAnswers;
    private bool _hasCheckedNames;

    public RpcChannel Channel => channel;

    /// <summary>Returns a method whose messages are bytes; null if no server has it.</summary>
    /// <exception cref="global::Grpc.Core.RpcException">Unavailable: a server that may have it didn't answer.</exception>
    public async ValueTask<RpcMethod?> FindAsync(string service, string name, CancellationToken cancellationToken)
    {
        if (_methods.TryGetValue((service, name), out var method))
        {
            _ = time.GetElapsedTime(Volatile.Read(ref _refreshedAt)) > MaxAge ? RefreshAsync() : null;
            return method;
        }

        var refresh = RefreshAsync();
        while (true)
        {
            var (changed, isDone) = (Volatile.Read(ref _changed).Task, refresh.IsCompleted);
            if (_methods.TryGetValue((service, name), out method) || isDone)
            {
                return method ?? (await refresh.ConfigureAwait(false) ? null : throw Forwarder.CreateUnavailable());
            }

            await Task.WhenAny(changed, refresh).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns what each server has listed.</summary>
    public async Task<KeyValuePair<RpcEndpoint, Listing>[]> ListAsync(CancellationToken cancellationToken)
    {
        var isCurrent = time.GetElapsedTime(Volatile.Read(ref _refreshedAt)) < MaxAge && channel.Endpoints is { IsEmpty: false } servers && servers.All(_listings.ContainsKey);
        await (isCurrent ? Task.CompletedTask : RefreshAsync().WaitAsync(cancellationToken)).ConfigureAwait(false);
        return [.. _listings];
    }

    /// <summary>Asks the first server that appears, because a request for an HTTP route doesn't reach the gateway. Never fails.</summary>
    public async Task ReportHttpRulesAsync(CancellationToken stopping)
    {
        try
        {
            var patient = new RpcCallOptions { WaitForReady = true, Timeout = Timeout.InfiniteTimeSpan };
            var text = await channel.InvokeUnaryAsync(ServiceListing.Method, "", patient, stopping).ConfigureAwait(false);
            ReportHttpRules(new Listing(text));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The first gRPC call asks again, and logs a failure.
        }
    }

    /// <summary>Whether a server has ever listed a service, or none has answered yet.</summary>
    public bool MayHave(string service) => !_hasAnswers || _methods.Any(m => m.Key.Service == service);

    /// <summary>The task never fails. Its result says whether the servers have answered.</summary>
    private Task<bool> RefreshAsync()
    {
        lock (_gate)
        {
            var isRecent = _hasAnswers && time.GetElapsedTime(_refreshedAt) < MinAge && channel.Endpoints.SequenceEqual(_asked);
            return _refresh.IsCompleted && !isRecent ? _refresh = BackgroundTasks.RunDetached(AskAllAsync) : _refresh;
        }
    }

    private async Task<bool> AskAllAsync()
    {
        Volatile.Write(ref _refreshedAt, time.GetTimestamp());
        try
        {
            using var limit = new CancellationTokenSource(Question.Timeout!.Value, time);
            await channel.ConnectAsync(cancellationToken: limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcFaultException or OperationCanceledException or ObjectDisposedException)
        {
            _hasAnswers = false;
            return Report(channel.Target.ToString(), e);
        }

        var (servers, failures, answers) = (_asked = channel.Endpoints, 0, 0);
        await Parallel.ForEachAsync(servers, new ParallelOptions { MaxDegreeOfParallelism = MaxParallelQuestions }, async (server, _) =>
        {
            if (await AskAsync(server).ConfigureAwait(false) is { } hasAnswered)
            {
                Interlocked.Increment(ref hasAnswered ? ref answers : ref failures);
            }
        }).ConfigureAwait(false);
        foreach (var gone in _listings.Keys.Except(servers))
        {
            _listings.TryRemove(gone, out _);
        }

        if (_methods.Count > MaxKeptMethods)
        {
            var listed = _listings.Values.Distinct().SelectMany(static l => l.Methods).Select(static m => (m.Service, m.Name));
            _methods.Keys.Except(listed).ToList().ForEach(unlisted => _methods.TryRemove(unlisted, out _));
        }

        _hasAnswers = answers > 0;
        if (!_hasCheckedNames && !_methods.IsEmpty)
        {
            _hasCheckedNames = true;
            var known = _methods.Keys.Select(static m => m.Service).Distinct().Order(StringComparer.Ordinal).ToList();
            expected.Except(known).ToList().ForEach(missing => GatewayLog.NotServed(logger, missing, channel.Target.ToString(), string.Join(", ", known)));
        }

        return _hasAnswers && failures == 0;
    }

    /// <returns>Null for an address without a server, such as ::1 of "localhost".</returns>
    private async Task<bool?> AskAsync(RpcEndpoint server)
    {
        try
        {
            var text = await channel.ForEndpoint(server).InvokeUnaryAsync(ServiceListing.Method, "", Question, CancellationToken.None).ConfigureAwait(false);
            var listing = _listings[server] = _listings.Values.FirstOrDefault(l => l.Text == text) ?? new Listing(text);
            ReportHttpRules(listing);
            UpdateMethods(listing);
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            return true;
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unimplemented)
        {
            _listings[server] = Listing.Empty;
            return true;
        }
        catch (RpcFaultException e) when (Faults.IsUnreachable(e) && !server.HasAnswered)
        {
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Report(server.Name, e);
        }
    }

    private void UpdateMethods(Listing listing)
    {
        // Servers answer at the same time, and a decision that saw fewer answers must not overwrite a later one.
        lock (_gate)
        {
            foreach (var entry in listing.Methods)
            {
                // Connections know a method by its object, so that stays as long as it can.
                if (!_methods.TryGetValue((entry.Service, entry.Name), out var known) || Replaces(entry, known))
                {
                    _methods[(entry.Service, entry.Name)] = GrpcMethods.CreateRaw(entry.Service, entry.Name, entry.Kind, IsIdempotentEverywhere(entry));
                }
            }
        }
    }

    private void ReportHttpRules(Listing listing)
    {
        foreach (var service in listing.Services.Where(s => expected.Length == 0 || expected.Contains(s.FullName)))
        {
            if (service.Methods.Any(HasHttpRule) && _withHttpRules.TryAdd(service.FullName, true))
            {
                GatewayLog.HttpRulesIgnored(logger, service.FullName);
            }
        }

        // Without its own package, google.api.http is an unknown field of the options.
        static bool HasHttpRule(MethodDescriptor method) => MethodOptions.Parser.WithExtensionRegistry([HttpRule])
            .ParseFrom(method.GetOptions()?.ToByteArray() ?? []).HasExtension(HttpRule);
    }

    /// <summary>One server can't change the kind of a method for a majority.</summary>
    private bool Replaces(ServiceListing.Entry entry, RpcMethod known) => known.Kind == entry.Kind
        ? known.Idempotent != IsIdempotentEverywhere(entry)
        : CountServers(entry) >= CountServers(entry with { Kind = known.Kind });

    private int CountServers(ServiceListing.Entry entry) => _listings.Where(l => channel.Endpoints.Contains(l.Key))
        .Count(l => l.Value.Methods.Overlaps([entry, entry with { Idempotent = !entry.Idempotent }]));

    private bool IsIdempotentEverywhere(ServiceListing.Entry entry) => entry.Idempotent && !_listings.Values.Distinct().Any(l => l.Methods.Contains(entry with { Idempotent = false }));

    private bool Report(string server, Exception error)
    {
        if (_failures.ShouldLog(out var suppressed))
        {
            GatewayLog.NotListed(logger, server, error.Message, suppressed);
        }

        return false;
    }

    /// <summary>The answer of a server. Servers with the same services share one.</summary>
    internal sealed class Listing
    {
        /// <exception cref="JsonException">The text isn't a listing. Protobuf throws other exceptions for wrong descriptors.</exception>
        public Listing(string text)
        {
            var listing = ServiceListing.Read(text);
            (Text, Methods) = (text, [.. listing.Methods.Where(static m => Enum.IsDefined(m.Kind))]);
            Services = [.. FileDescriptor.BuildFromByteStrings(listing.Files.Select(static bytes => ByteString.CopyFrom(bytes))).SelectMany(static f => f.Services).Where(s => Has(s.FullName))];
        }

        public static Listing Empty { get; } = new("""{"methods":[],"files":[]}""");

        public string Text { get; }

        public HashSet<ServiceListing.Entry> Methods { get; }

        public List<ServiceDescriptor> Services { get; }

        public bool Has(string service) => Methods.Any(m => m.Service == service);
    }
}
