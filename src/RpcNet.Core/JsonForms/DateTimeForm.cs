using System.Text.Encodings.Web;
using System.Text.Json;
using RpcNet.Input;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>A DateTime. It keeps its writer's offset in both directions, so this machine's zone doesn't matter.</summary>
internal sealed class DateTimeForm(string name, string example, bool preservesClock)
    : ScalarForm(name, "string", "date-time", $"a date and time such as \"{example}\"")
{
    public static DateTimeForm Default { get; } = new("timestamp", "2026-01-31T12:00:00Z", preservesClock: false);

    /// <summary>The form in a contract with PreserveDateTime.</summary>
    public static DateTimeForm Preserved { get; } = new("clock-time", "2026-01-31T12:00:00", preservesClock: true);

    public override Reading<bool> Parse(string text, PayloadWriter payload)
    {
        try
        {
            return JsonTimes.ReadClockTime(text).Select(time => Write(time, payload));
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            return base.Parse(text, payload);
        }
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var time = DateTimeFormat.ReadAsWritten(ref payload);
        if (time.Clock.Kind != DateTimeKind.Local)
        {
            json.WriteStringValue(time.Clock);
            return;
        }

        // System.Text.Json doesn't escape the "+" either.
        var text = time.Format(stackalloc byte[ClockTime.MaxLength]);
        json.WriteStringValue(JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping));
    }

    protected override bool TryReadUsual(in Utf8JsonReader json, PayloadWriter payload) =>
        IsString(json) && ClockTime.TryParse(json.ValueSpan, out var time) && Write(time, payload);

    private bool Write(ClockTime time, PayloadWriter payload)
    {
        var buffer = payload.Buffer;
        buffer.Advance(DateTimeFormat.Write(time, preservesClock, buffer.GetSpan(DateTimeFormat.MaxLength)));
        return true;
    }
}
