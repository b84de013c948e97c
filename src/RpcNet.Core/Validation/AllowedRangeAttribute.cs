using System.Globalization;

namespace RpcNet.Validation;

/// <summary>The values that a number or a duration may have, both ends included.</summary>
internal sealed class AllowedRangeAttribute : OptionRuleAttribute
{
    private readonly IComparable _min;
    private readonly IComparable _max;

    /// <summary>The range of a whole number.</summary>
    public AllowedRangeAttribute(int min, int max) => (_min, _max) = (min, max);

    /// <summary>The range of a large whole number.</summary>
    public AllowedRangeAttribute(long min, long max) => (_min, _max) = (min, max);

    /// <summary>The range of a fraction.</summary>
    public AllowedRangeAttribute(double min, double max) => (_min, _max) = (min, max);

    /// <summary>The range of a duration, "days.hours:minutes:seconds".</summary>
    public AllowedRangeAttribute(string min, string max) =>
        (_min, _max) = (TimeSpan.Parse(min, CultureInfo.InvariantCulture), TimeSpan.Parse(max, CultureInfo.InvariantCulture));

    public override bool Allows(object value) => _min.CompareTo(value) <= 0 && _max.CompareTo(value) >= 0;

    public override string Describe(Type type) => string.Create(CultureInfo.InvariantCulture, $"must be from {_min} to {_max}");
}
