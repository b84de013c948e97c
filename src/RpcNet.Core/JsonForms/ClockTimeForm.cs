using System.Text.Encodings.Web;
using System.Text.Json;
using RpcNet.Input;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>A DateTime of a contract with PreserveDateTime. Its text passes unchanged, so it keeps the sender's offset.</summary>
internal sealed class ClockTimeForm()
    : ScalarForm("clock-time", "string", "date-time", "a date and time such as \"2026-01-31T12:00:00\"")
{
    public static ClockTimeForm Instance { get; } = new();

    public override Reading<bool> Parse(string text, PayloadWriter payload)
    {
        if (ClockTime.TryParse(text, out _))
        {
            return new(WriteText(text, payload));
        }

        try
        {
            return JsonTimes.ReadClockTime(text).Select(time => WriteText(ClockTime.Format(time), payload));
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            return base.Parse(text, payload);
        }
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var text = payload.ReadString()!;

        // A valid time needs no escapes, and System.Text.Json doesn't escape its "+" either.
        _ = ClockTime.Parse(text);
        json.WriteStringValue(JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping));
    }

    protected override bool TryReadUsual(in Utf8JsonReader json, PayloadWriter payload) => false;

    private static bool WriteText(string text, PayloadWriter payload)
    {
        var writer = new MessageWriter(payload.Buffer);
        writer.Write(text);
        writer.Flush();
        return true;
    }
}
