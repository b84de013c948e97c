using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Tests.Services;
using RpcNet.Resolvers;

namespace RpcNet.Cli.Tests;

/// <summary>Options take values as people write them, and no value ends in an exception.</summary>
public sealed class CommandLineTests(ValuesServer server) : IClassFixture<ValuesServer>, IDisposable
{
    /// <summary>None is an address, so the tool only reaches the test's server.</summary>
    private static readonly string[] Unusual =
    [
        "", " ", "abc", "0", "-1", "1,5", "1,500", "30s", "1e999", "NaN", "99999999999999999999", "24:00:00", "true\r", "'a'", "\"", "=", "a=", "=b", "a=b=c", "*", "*.example", "a b",
        "a\nb", "a\0b", "ü茶😀", "\uD800", "\uFFFD", ":", "[", "{", "@", "/", "a/", "--", "-", "https://localhost:1", "localhost:99999", "cluster:(", "cluster:a=b", "director:", "director:?",
        "service:a", new string('x', 300), new string('9', 70_000),
    ];

    private readonly Tool _tool = new();

    public void Dispose() => _tool.Dispose();

    [Theory]
    [InlineData("call a b --timeout", "30", 30)]
    [InlineData("call a b --timeout", "0.5", 0.5)]
    [InlineData("members --timeout", "30s", 30)]
    [InlineData("doctor a --timeout", "500ms\r", 0.5)]
    [InlineData("bench a b --seconds", "2min", 120)]
    [InlineData("bench a b --concurrency", "1e3", 1000)]
    [InlineData("certs issue a --days", "7", 7)]
    [InlineData("certs issue a --days", "36h", 1.5)]
    [InlineData("dashboard --port", "'8080'", 8080)]
    public void Option_TakesWhatSettingsTake(string line, string value, double expected)
    {
        var words = line.Split(' ');
        var parsed = Program.CreateRoot().Parse([.. words, value]);
        Assert.Empty(parsed.Errors);
        Assert.Equal(expected, words[^1] is "--port" or "--concurrency" ? parsed.GetValue<int>(words[^1]) : parsed.GetValue<double>(words[^1]));
    }

    [Fact]
    public void Hosts_CanBeAList() => Assert.Equal(
        ["a.example", "b.example", "::1"], Program.CreateRoot().Parse(["certs", "issue", "a", "--host", "a.example, b.example", "--host", "::1"]).GetValue<string[]>("--host")!);

    [Theory]
    [InlineData("call a b --timeout soon", "rpcnet: --timeout must be a duration, such as \"500ms\"")]
    [InlineData("call a b --timeout 2d", "rpcnet: --timeout must be from 0.01 to 86400 seconds. The value is '2d'.")]
    [InlineData("bench a b -c 1,500", "The comma is ambiguous")]
    [InlineData("doctor https://localhost:1", "write \"localhost:1\"")]
    public async Task WrongValue_GetsOneLine(string line, string message)
    {
        var result = await Tool.RunAsync(line.Split(' '));
        Assert.Equal((ExitCodes.Usage, ""), (result.Code, result.Output));
        Assert.Contains(message, Assert.Single(result.Errors.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    /// <summary>Commands share options, so only the first place of each name gets all values. CI gives it one, and skips the others.</summary>
    [Fact(Timeout = 900_000)]
    public async Task AnyValue_InAnyPlace_EndsWithAnExitCodeAndAReason()
    {
        Assert.DoesNotContain(Unusual, static value => HostPort.TryParse(value, out _));
        await _tool.CertsAsync("init");
        var (random, isAll) = (new Random(29), TestRun.IsNightly);
        var places = Program.CreateRoot().Subcommands.SelectMany(c => ListPlaces(c, [c.Name])).ToList();
        Assert.InRange(places.Count, 100, 1000);
        var failures = new List<string>();
        var names = new HashSet<string>();
        string[] ChooseValues(bool isFirst) => isFirst && isAll ? Unusual : random.GetItems(Unusual, isFirst || isAll ? 1 : 0);
        foreach (var words in places.SelectMany(place => ChooseValues(names.Add(place.Name)).Select(place.Write)).ToList())
        {
            if (await FindFailureAsync(words) is { } failure)
            {
                failures.Add($"{string.Join(' ', words.Select(static w => RpcText.ToPrintable(w[..Math.Min(w.Length, 30)])))}: {failure}");
            }
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    private static async Task<string?> FindFailureAsync(string[] words)
    {
        using var output = new InterruptingWriter();
        using var errors = new StringWriter();
        try
        {
            var console = new ToolConsole { Output = output, Error = errors, Input = TextReader.Null, IsTerminal = false, IsErrorTerminal = false };
            var code = await Program.RunAsync(words, console, output.Interrupted);
            return code is ExitCodes.Ok or ExitCodes.Interrupted || $"{output}{errors}".Length > 0 ? null : $"exit code {code} without a reason";
        }
        catch (Exception e)
        {
            return $"{e.GetType().Name}: {e.Message[..Math.Min(e.Message.Length, 100)]} {e.StackTrace?.Split('\n').FirstOrDefault(static l => l.Contains("RpcNet", StringComparison.Ordinal))}";
        }
    }

    /// <summary>For each option and argument, creates a command line that's right except for the value there.</summary>
    private IEnumerable<(string Name, Func<string, string[]> Write)> ListPlaces(Command command, string[] path)
    {
        if (command.Subcommands.Count > 0)
        {
            return command.Subcommands.SelectMany(c => ListPlaces(c, [.. path, c.Name]));
        }

        var options = command.Options.Concat(command.Parents.OfType<Command>().SelectMany(static c => c.Options).OfType<Option<string>>());
        Symbol[] all = [.. command.Arguments, .. options];
        return all.Select(place => (
            path[0] == "certs" ? $"certs {place.Name}" : place.Name,
            new Func<string, string[]>(value => [.. path, .. all.SelectMany(s => Write(s, s == place ? Confine(s, value) : GetUsual(s, path[0])))])));

        static string[] Write(Symbol symbol, string? value) => value is null ? [] : symbol is Option<bool> ? [$"{symbol.Name}={value}"] : symbol is Option ? [symbol.Name, value] : [value];
    }

    /// <summary>Keeps the files that a command writes in the test's folder.</summary>
    private string Confine(Symbol symbol, string value) => symbol.Name is "--output" or "--authorities" ? $"{_tool.Folder}/files/{value}" : value;

    private string? GetUsual(Symbol symbol, string command) => symbol.Name switch
    {
        "--cluster" when command == "certs" => null,
        "TARGET" or "HOST:PORT" or "--cluster" => server.Address,
        "--authorities" => _tool.PathOf("authorities"),
        "--output" or "PATH" => _tool.PathOf(Path.GetRandomFileName()),

        // A method with a stream ends the command before it measures for seconds.
        "SERVICE/METHOD" => command == "bench" ? "tests.v1.Values/Chat" : "tests.v1.Values/Search",
        "NODE" => command == "tag" ? "values" : "nobody",
        "TAG" => "a=b",
        _ => null,
    };

    /// <summary>Presses Ctrl+C at the first output or after a moment, since some commands run until then.</summary>
    private sealed class InterruptingWriter : StringWriter
    {
        private readonly CancellationTokenSource _interrupted = new(TimeSpan.FromSeconds(TestRun.IsNightly ? 0.5 : 0.1));

        public CancellationToken Interrupted => _interrupted.Token;

        public override void WriteLine(string? value)
        {
            base.WriteLine(value);
            _ = _interrupted.CancelAsync();
        }
    }
}
