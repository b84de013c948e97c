using System.Globalization;

namespace RpcNet.Input;

/// <summary>Reads numbers of bytes, such as "4194304", "4MB", "512 KiB" and "16Mi". KB, MB and GB are powers of 1,024, as on Windows.</summary>
internal static class SizeText
{
    private const string Rule = "must be a whole number of bytes, or a size such as \"512KB\" or \"4MB\"";

    public static Reading<long> Read(string text, long max = int.MaxValue)
    {
        text = TypedText.Clean(text);
        var unit = text[(text.AsSpan().LastIndexOfAnyInRange('0', '9') + 1)..];
        var amount = text[..^unit.Length];
        unit = unit.Trim().ToUpperInvariant();
        if (unit is "K" or "M" or "G" && amount.Length > 0)
        {
            // Kubernetes means powers of 1,000 by these, and Docker powers of 1,024.
            return Reading.Refuse<long>($"{Rule}. The unit {unit} is ambiguous: write {amount}{unit}iB or the number of bytes");
        }

        var factor = unit switch
        {
            "" or "B" or "BYTE" or "BYTES" => 1L,
            "KB" or "KIB" or "KI" => 1L << 10,
            "MB" or "MIB" or "MI" => 1L << 20,
            "GB" or "GIB" or "GI" => 1L << 30,
            _ => 0,
        };
        var number = NumberText.ReadExact(amount, Rule);
        return factor == 0 ? Reading.Refuse<long>(Rule)
            : !number.IsValid ? Reading.Refuse<long>(number.Problem)
            : Math.Abs(number.Value) > (decimal)max / factor ? Reading.Refuse<long>(string.Create(CultureInfo.InvariantCulture, $"must be from 0 to {max} bytes"))
            : factor == 1 ? NumberText.ReadWhole(amount, -max, max)
            : new((long)Math.Floor(number.Value * factor));
    }
}
