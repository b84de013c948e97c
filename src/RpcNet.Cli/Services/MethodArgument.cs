using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;

namespace RpcNet.Cli.Services;

/// <summary>The method to call. A shell completes it with the methods that the server has.</summary>
internal static class MethodArgument
{
    /// <summary>A shell waits for the completion, so a server that doesn't answer soon has none, unless the user gives it more time.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public static Argument<string> Create(ConnectionOptions connection) => Complete(
        new Argument<string>("SERVICE/METHOD") { Description = "The method's full name, such as shop.v1.Orders/Find." }, connection);

    public static Argument<string?> CreateOptional(ConnectionOptions connection) => Complete(
        new Argument<string?>("SERVICE[/METHOD]") { Description = "What to describe. Default: a list of everything.", DefaultValueFactory = static _ => null }, connection);

    private static Argument<T> Complete<T>(Argument<T> argument, ConnectionOptions connection)
    {
        argument.CompletionSources.Add(context =>
        {
            var arguments = context.ParseResult.CommandResult.Children.OfType<ArgumentResult>();
            return arguments.FirstOrDefault(static a => a.Argument.Name == "TARGET") is { Tokens: [var target, ..] }
                ? Task.Run(() => ListAsync(target.Value, () => connection.Read(context.ParseResult))).GetAwaiter().GetResult().Select(static n => new CompletionItem(n))
                : [];
        });
        return argument;
    }

    private static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-' or '/';

    private static async Task<IReadOnlyList<string>> ListAsync(string target, Func<ConnectionSettings> readSettings)
    {
        try
        {
            // The parser throws an InvalidOperationException for an option with a wrong value.
            var settings = readSettings();
            using var limit = new CancellationTokenSource(settings.IsTimeoutSet ? settings.Timeout : Patience);
            var server = await ServerConnection.OpenAsync(target, settings, new ToolConsole { Error = TextWriter.Null }, limit.Token).ConfigureAwait(false);
            await using var closing = server.ConfigureAwait(false);
            var names = await ServerMethods.ListAsync(server.Channel, "", limit.Token).ConfigureAwait(false);

            // The shell runs what's in its line, so a server must not put anything else there.
            return [.. names.Where(static n => !n.StartsWith("rpcnet.", StringComparison.Ordinal) && n.All(IsPlain))];
        }
        catch (Exception e) when (e is RpcFaultException or OperationCanceledException or UsageException or IOException or Hosting.RpcNetStartupException
            or InvalidOperationException or ArgumentException)
        {
            // A shell has no place for errors while somebody types. The command itself explains them.
            return [];
        }
    }
}
