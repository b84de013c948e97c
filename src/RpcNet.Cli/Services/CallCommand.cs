using System.CommandLine;
using System.Text.Json;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;
using RpcNet.Descriptions;

namespace RpcNet.Cli.Services;

/// <summary><c>rpcnet call</c>: calls a method with JSON.</summary>
internal static class CallCommand
{
    public static Command Create()
    {
        var connection = new ConnectionOptions();
        var (target, method) = (ConnectionOptions.CreateTarget(), MethodArgument.Create(connection));
        var (json, asJson) = (JsonInput.CreateArgument(), ConnectionOptions.CreateJson());
        var explain = new Option<bool>("--explain")
        {
            Description = "Also says which server took the call, why that one, and how long each step took.",
            Arity = ArgumentArity.Zero,
        };
        var metadata = new Option<string[]>("--metadata", "-m") { Description = "Metadata to send with the call. Can be repeated.", HelpName = "NAME=VALUE" };
        var command = new Command(
            "call",
            """
            Calls a method. The server says what the method takes, so no contract is needed.

              rpcnet call 127.0.0.1:61000 shop.v1.Orders/Find '{"id":1}'

            A stream of the server is printed line by line. A stream to the server is read from the input, a JSON value on each line.
            """)
        {
            target, method, json, explain, metadata, asJson,
        };
        connection.AddTo(command);
        return command.RunsAsync(async (result, console, token) =>
        {
            var explanation = result.GetValue(explain) ? new Explanation(TimeProvider.System) : null;
            var settings = connection.Read(result);
            var server = await ServerConnection.OpenAsync(result.GetValue(target)!, settings, console, token).ConfigureAwait(false);
            await using var closing = server.ConfigureAwait(false);
            explanation?.Add("connect", server.ConnectTime);
            var description = await ServerMethods.FindAsync(server.Channel, result.GetValue(method)!, token).ConfigureAwait(false);
            explanation?.EndStep("ask what the method takes");
            var call = new Call(description, result.GetValue(json), console, isIndented: console.IsTerminal && !result.GetValue(asJson));
            var arguments = await call.ReadArgumentsAsync(token).ConfigureAwait(false);
            if (explanation is not null)
            {
                await explanation.FollowAsync(server.Channel, token).ConfigureAwait(false);
            }

            try
            {
                var options = CreateOptions(result.GetValue(metadata) ?? [], description, settings);
                await call.RunAsync(explanation?.Measure(server.Channel) ?? server.Channel, arguments, options, token).ConfigureAwait(false);
                return ExitCodes.Ok;
            }
            finally
            {
                explanation?.Write(console.Error, server.Channel, result.GetValue(asJson));
            }
        });
    }

    private static RpcCallOptions CreateOptions(string[] entries, RpcMethodDescription method, ConnectionSettings settings)
    {
        var metadata = new RpcMetadata();
        foreach (var entry in entries)
        {
            var equals = entry.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                // "authorization: Bearer …" is the usual mistake.
                throw new UsageException($"--metadata '{(entry.IndexOfAny([':', ' ']) is > 0 and var end ? $"{entry[..(end + 1)]}…" : entry)}' isn't of the form NAME=VALUE.");
            }

            metadata.Add(entry[..equals], entry[(equals + 1)..]);
        }

        // A stream can go on for as long as someone watches it.
        var isEndless = method.Kind != RpcMethodKind.Unary && !settings.IsTimeoutSet;
        return new RpcCallOptions { Metadata = metadata, Timeout = isEndless ? Timeout.InfiniteTimeSpan : settings.Timeout };
    }

    /// <summary>One call, from the user's JSON to the output.</summary>
    private sealed class Call(RpcMethodDescription method, string? json, ToolConsole console, bool isIndented)
    {
        private bool TakesStream => method.Kind is RpcMethodKind.ClientStreaming or RpcMethodKind.Bidirectional;

        public async Task<JsonElement> ReadArgumentsAsync(CancellationToken cancellationToken)
        {
            if (json == "-" && TakesStream)
            {
                return method.CreateExampleRequest() is not { } example ? default
                    : throw new UsageException($"{method} reads a stream from the input, so its arguments can't come from there as well. Write them here: '{example}'");
            }

            var arguments = await JsonInput.ReadAsync(json, console.Input, cancellationToken).ConfigureAwait(false);
            try
            {
                _ = method.WriteRequest(arguments);
                return arguments;
            }
            catch (JsonException e)
            {
                throw Explain(e, method.CreateExampleRequest());
            }
        }

        public async Task RunAsync(RpcInvoker invoker, JsonElement arguments, RpcCallOptions options, CancellationToken cancellationToken)
        {
            var input = TakesStream ? JsonInput.ReadLinesAsync(console.Input, cancellationToken) : null;
            try
            {
                await foreach (var message in method.InvokeAsync(invoker, arguments, input, options, cancellationToken).ConfigureAwait(false))
                {
                    console.Output.WriteJson(JsonOutput.Format(message, isIndented));
                    await console.Output.FlushAsync(cancellationToken).ConfigureAwait(false);
                }
            }
            catch (JsonException e)
            {
                throw Explain(e, method.CreateExampleInput());
            }
        }

        private static UsageException Explain(JsonException mistake, string? example) =>
            new($"{mistake.Message}.{(example is null ? "" : $" An example: '{example}'")}".Replace("..", ".", StringComparison.Ordinal));
    }
}
