using System.CommandLine;
using RpcNet.Input;

namespace RpcNet.Cli.Commands;

/// <summary>An option that takes a duration such as "30s", or a bare number of its unit. Its value, range and default are in that unit.</summary>
internal sealed class DurationOption : Option<double>
{
    private readonly TimeSpan _unit;

    private DurationOption(string name, string[] aliases, TimeSpan unit, string unitName, double min, double max)
        : base(name, aliases)
    {
        _unit = unit;
        CustomParser = result => this.Read(result, text =>
        {
            var reading = DurationText.Read(text, unit);
            Warning = reading.Warning is null ? null : $"{name} '{text}' {reading.Warning}.";
            return reading.Select(duration => duration / unit).Within(min, max, unitName);
        });
    }

    /// <summary>Why the value on the command line may not be what was meant; null if there's no doubt.</summary>
    public string? Warning { get; private set; }

    public static DurationOption InSeconds(string name, string description, double byDefault, double min, double max, params string[] aliases) =>
        new(name, aliases, TimeSpan.FromSeconds(1), "seconds", min, max)
        {
            Description = $"{description} In seconds, or with a unit: 500ms, 2min.",
            HelpName = "SECONDS",
            DefaultValueFactory = _ => byDefault,
        };

    public static DurationOption InDays(string name, string description, double byDefault, double min, double max) =>
        new(name, [], TimeSpan.FromDays(1), "days", min, max)
        {
            Description = $"{description} In days, or with a unit: 36h, 2w.",
            HelpName = "N",
            DefaultValueFactory = _ => byDefault,
        };

    public TimeSpan GetDuration(ParseResult result) => result.GetValue(this) * _unit;
}
