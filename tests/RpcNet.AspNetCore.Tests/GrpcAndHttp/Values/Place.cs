using System.Globalization;

namespace AspNetCore.Tests.GrpcAndHttp.Values;

/// <summary>Moves the process to other time zones and cultures, and back. Nothing may run beside a test that uses it.</summary>
internal sealed class Place : IDisposable
{
    public const string Collection = "Time zone";
    public const string China = "Asia/Shanghai";
    public const string NewYork = "America/New_York";

    private readonly string? _zone = Environment.GetEnvironmentVariable("TZ");
    private readonly CultureInfo? _culture = CultureInfo.DefaultThreadCurrentCulture;

    public Place()
    {
        var canChangeZone = !OperatingSystem.IsWindows() && TimeZoneInfo.TryFindSystemTimeZoneById(China, out _);
        Assert.SkipUnless(canChangeZone, "Needs the variable TZ and the time zone database.");
    }

    /// <summary>The tests run without ICU, so the cultures are made here, with the signs of German, Swedish and Finnish.</summary>
    public static CultureInfo[] Cultures { get; } =
        [CultureInfo.InvariantCulture, CreateCulture(",", ".", "-", ":"), CreateCulture(",", "\u00A0", "\u2212", ".")];

    public static void MoveTo(string? zone, CultureInfo? culture = null)
    {
        Environment.SetEnvironmentVariable("TZ", zone);
        TimeZoneInfo.ClearCachedData();
        CultureInfo.DefaultThreadCurrentCulture = culture;
    }

    public void Dispose() => MoveTo(_zone, _culture);

    private static CultureInfo CreateCulture(string point, string group, string minus, string colon)
    {
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.NumberFormat.NumberDecimalSeparator = point;
        culture.NumberFormat.NumberGroupSeparator = group;
        culture.NumberFormat.NegativeSign = minus;
        culture.NumberFormat.NegativeInfinitySymbol = minus + "∞";
        culture.DateTimeFormat.TimeSeparator = colon;
        culture.DateTimeFormat.DateSeparator = ".";
        culture.DateTimeFormat.ShortDatePattern = "dd.MM.yyyy";
        return culture;
    }
}

[CollectionDefinition(Place.Collection, DisableParallelization = true)]
public sealed class PlaceDefinition;
