namespace RpcNet.Compatibility.Tests.Habits;

/// <summary>The results of one run of the program, by the habit's name.</summary>
internal sealed record Column(string Name, IReadOnlyDictionary<string, Column.Cell> Cells, string Logs)
{
    public IEnumerable<string> Failures => Cells.Keys.Where(habit => !Passes(habit));

    public static async Task<Column> RunAsync(string name, string program, params string[] arguments)
    {
        var run = await Shell.TryAsync(new(program, ["--logs", .. arguments]), TimeSpan.FromMinutes(10));
        Assert.True(run.ExitCode is 0 or 1, $"The habits of {name} ended with {run.ExitCode}:\n{run.Output}");
        var cells = run.StandardOutput.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split('\t', 3))
            .ToDictionary(fields => fields[1], fields => new Cell(fields[0] == "pass", fields[2]));
        Assert.NotEmpty(cells);
        return new Column(name, cells, run.StandardError);
    }

    public bool Passes(string habit) => Cells.GetValueOrDefault(habit) is { Passed: true };

    public void AssertPasses(IEnumerable<string> habits)
    {
        var failures = Failures.Intersect(habits).ToList();
        var results = failures.Select(habit => $"{habit} fails on {Name}: {Cells[habit].Seen}");
        var logs = Logs.Split('\n').Where(line => failures.Contains(line.Split(':')[0]));
        Assert.True(failures.Count == 0, string.Join('\n', results.Concat(logs)));
    }

    internal sealed record Cell(bool Passed, string Seen);
}
